/// The path that every client request takes, whatever its protocol. Start at
/// [dengine.grpc.request.RequestPipeline].
@NullMarked
package dengine.grpc.request;

import org.jspecify.annotations.NullMarked;
