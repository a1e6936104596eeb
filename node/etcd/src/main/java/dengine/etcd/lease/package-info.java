/// etcd's Lease service, including keepalive streams.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.lease;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
