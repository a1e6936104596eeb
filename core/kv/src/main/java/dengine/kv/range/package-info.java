/// Limits the work of range reads: budgets, and the cached counts of paginated lists. Internal.
@ApiStatus.Internal
@NullMarked
package dengine.kv.range;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
