/// A fast path that serves the most frequent calls directly on HTTP/2 frames. gRPC's own layers
/// between the frames and a service cost several times as much as such a call.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.direct;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
