/// Audits, counts and executes the reads and writes of all client protocols. Start at
/// [dengine.grpc.request.RequestPipeline], which also lists the calls that bypass it.
@NullMarked
package dengine.grpc.request;

import org.jspecify.annotations.NullMarked;
