/// What every service needs for a gRPC call: errors, limits, memory accounting, and conversions
/// between protobuf messages and the API's types.
@NullMarked
package dengine.grpc.call;

import org.jspecify.annotations.NullMarked;
