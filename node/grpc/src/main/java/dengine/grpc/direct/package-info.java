/// A fast path that serves the most frequent calls directly on HTTP/2 frames. gRPC's own layers
/// between the frames and a service cost several times as much as such a call.
@NullMarked
package dengine.grpc.direct;

import org.jspecify.annotations.NullMarked;
