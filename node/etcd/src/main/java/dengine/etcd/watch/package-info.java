/// etcd's Watch service, and the delivery of changes to its streams.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.watch;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
