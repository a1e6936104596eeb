package dengine.grpc.server;

import dengine.grpc.call.Calls;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// Refuses calls with too much metadata, with a status that says so. HTTP/2 has a limit of its own,
/// but its answer is none that gRPC clients understand.
final class MetadataLimitInterceptor implements ServerInterceptor {

  private static final int MOST_BYTES = 32 << 10;

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    int bytes = size(headers);
    if (bytes <= MOST_BYTES) {
      return next.startCall(call, headers);
    }
    return Calls.reject(
        call,
        Status.RESOURCE_EXHAUSTED.withDescription(
            "request metadata bytes = " + bytes + ", permitted: 0 to " + MOST_BYTES));
  }

  private static int size(Metadata headers) {
    int bytes = 0;
    for (byte[] nameOrValue : InternalMetadata.serialize(headers)) {
      bytes += nameOrValue.length;
    }
    return bytes;
  }
}
