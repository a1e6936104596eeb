/// What operators and new nodes ask for: members, snapshots, status, the lifecycle of a node, and
/// joining a cluster.
@NullMarked
package dengine.grpc.admin;

import org.jspecify.annotations.NullMarked;
