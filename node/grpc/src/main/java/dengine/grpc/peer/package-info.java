/// The protocol between nodes: one outgoing stream to each peer, and the streams that arrive from
/// them.
@NullMarked
package dengine.grpc.peer;

import org.jspecify.annotations.NullMarked;
