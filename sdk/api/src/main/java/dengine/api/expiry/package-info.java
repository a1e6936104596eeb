/// The representation of key expiry in the engine and its clients. Internal: it may change in any
/// release. Applications use `dengine.api.TimeToLive`.
@ApiStatus.Internal
@NullMarked
package dengine.api.expiry;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
