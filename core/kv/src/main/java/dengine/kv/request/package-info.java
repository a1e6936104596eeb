/// What callers ask of the key-value store. Every protocol and the embedded client translate their
/// calls to a [dengine.kv.request.Request].
@ApiStatus.Internal
@NullMarked
package dengine.kv.request;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
