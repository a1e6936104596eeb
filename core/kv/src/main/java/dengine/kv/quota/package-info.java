/// Estimates how much a command adds to a store, so that the leader can enforce the data quota.
@ApiStatus.Internal
@NullMarked
package dengine.kv.quota;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
