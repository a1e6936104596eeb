package dengine.grpc.server;

import com.google.protobuf.Empty;
import dengine.grpc.call.WireError;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.util.MutableHandlerRegistry;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The services of a running server. While more are expected, calls of unknown services get
/// `UNAVAILABLE`, so that clients try again; `UNIMPLEMENTED` would mean never. Any thread.
final class RegisteredServices extends HandlerRegistry {

  private final MutableHandlerRegistry registered = new MutableHandlerRegistry();
  private volatile boolean incomplete;
  private volatile boolean isEmpty;
  private volatile @Nullable WireError rejection;

  void register(ServerServiceDefinition service) {
    var unused = registered.addService(service);
  }

  /// Sets whether more services will be registered.
  void expectMore(boolean more) {
    incomplete = more;
  }

  /// Makes the responses during the start say that the node has no data.
  void declareEmpty() {
    isEmpty = true;
  }

  /// Sets the error that explains why other services are not offered.
  void rejectOthers(WireError why) {
    rejection = why;
  }

  @Override
  public List<ServerServiceDefinition> getServices() {
    return registered.getServices();
  }

  @Override
  public @Nullable ServerMethodDefinition<?, ?> lookupMethod(
      String name, @Nullable String authority) {
    // The flag is read first: once nothing more is expected, every service is in the registry.
    boolean startingUp = incomplete;
    ServerMethodDefinition<?, ?> found = registered.lookupMethod(name, authority);
    if (found != null) {
      return found;
    }
    if (startingUp) {
      Status starting = Status.UNAVAILABLE.withDescription("the node is starting; try again");
      Metadata trailers = new Metadata();
      if (isEmpty) {
        trailers.put(WireError.NO_DATA_TRAILER, "true");
      }
      return failing(name, starting, trailers);
    }
    WireError why = rejection;
    return why == null
        ? null
        : failing(
            name, Status.UNIMPLEMENTED.withDescription(why.failure().getMessage()), why.trailers());
  }

  private static ServerMethodDefinition<Empty, Empty> failing(
      String name, Status status, Metadata trailers) {
    // The call is closed before any message is read, so the message type does not matter.
    MethodDescriptor.Marshaller<Empty> unused = ProtoUtils.marshaller(Empty.getDefaultInstance());
    MethodDescriptor<Empty, Empty> method =
        MethodDescriptor.newBuilder(unused, unused)
            .setFullMethodName(name)
            .setType(MethodType.UNKNOWN)
            .build();
    return ServerMethodDefinition.create(
        method,
        (call, ignored) -> {
          call.close(status, trailers);
          return new ServerCall.Listener<>() {};
        });
  }
}
