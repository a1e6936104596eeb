/// The protocol between nodes: one outgoing stream to each peer, and the streams that arrive from
/// them.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.peer;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
