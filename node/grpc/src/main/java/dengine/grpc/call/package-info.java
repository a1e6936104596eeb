/// What every service needs of a gRPC call: its deadline, its errors, its limits, and conversions
/// between protobuf messages and the API's types.
@NullMarked
package dengine.grpc.call;

import org.jspecify.annotations.NullMarked;
