/// etcd's Cluster and Maintenance services: members, status and snapshots.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.cluster;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
