/// What every service needs for a gRPC call: errors, limits, memory accounting, and conversions
/// between protobuf messages and the API's types.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.call;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
