package dengine.grpc.server;

import dengine.grpc.call.Calls;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// Rejects calls with too much metadata, with a descriptive status. HTTP/2 has its own limit, but
/// gRPC clients do not understand its response.
final class MetadataLimitInterceptor implements ServerInterceptor {

  private static final int MAX_BYTES = 32 << 10;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    int bytes = size(headers);
    if (bytes <= MAX_BYTES) {
      return next.startCall(call, headers);
    }
    return Calls.reject(
        call,
        Status.RESOURCE_EXHAUSTED.withDescription(
            "request metadata bytes = " + bytes + ", permitted: 0 to " + MAX_BYTES));
  }

  private static int size(Metadata headers) {
    int bytes = 0;
    for (byte[] nameOrValue : InternalMetadata.serialize(headers)) {
      bytes += nameOrValue.length;
    }
    return bytes;
  }
}
