/// etcd's Lock and Election services.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.lock;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
