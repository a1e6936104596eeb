/// Serves the calls that clients make most directly on the frames of HTTP/2. gRPC's own layers
/// between the frames and a service cost several times as much as such a call.
@NullMarked
package dengine.grpc.direct;

import org.jspecify.annotations.NullMarked;
