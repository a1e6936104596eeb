/// Key leases, which are part of the replicated state of every store.
@ApiStatus.Internal
@NullMarked
package dengine.kv.lease;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
