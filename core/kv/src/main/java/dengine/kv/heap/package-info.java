/// Sizes and allocates large arrays to suit the garbage collector.
@ApiStatus.Internal
@NullMarked
package dengine.kv.heap;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
