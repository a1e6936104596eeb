/// Audits, counts and executes the reads and writes of all client protocols. Start at
/// [dengine.grpc.request.RequestPipeline], which also lists the calls that bypass it.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.request;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
