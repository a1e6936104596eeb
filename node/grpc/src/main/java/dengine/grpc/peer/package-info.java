/// The protocol between nodes: one server per node, and one outgoing stream to each peer.
@NullMarked
package dengine.grpc.peer;

import org.jspecify.annotations.NullMarked;
