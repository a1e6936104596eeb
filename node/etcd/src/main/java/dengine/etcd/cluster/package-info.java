/// etcd's Cluster and Maintenance services: members, status and snapshots.
@NullMarked
package dengine.etcd.cluster;

import org.jspecify.annotations.NullMarked;
