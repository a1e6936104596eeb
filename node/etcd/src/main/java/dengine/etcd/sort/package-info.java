/// Sorts more data than fits in the heap, through temporary files. Internal.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.sort;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
