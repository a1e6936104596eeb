/// The services for operators and new nodes: members, users and roles, snapshots, status, a node's
/// lifecycle, and joining a cluster.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.admin;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
