package dengine.grpc.call;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// Lets a service know which connection a call came over.
public final class RemoteAddressInterceptor implements ServerInterceptor {

  private static final Context.Key<SocketAddress> REMOTE = Context.key("dengine-origin");

  /// The remote address of the call that is being handled; null if it has none.
  static @Nullable public SocketAddress ofThisCall() {
    return REMOTE.get();
  }

  /// The machine of a remote address, without the port: each connection has another one.
  public static String host(@Nullable SocketAddress remote) {
    return remote instanceof InetSocketAddress address && address.getAddress() != null
        ? address.getAddress().getHostAddress()
        : String.valueOf(remote);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    return remote == null
        ? next.startCall(call, headers)
        : Contexts.interceptCall(Context.current().withValue(REMOTE, remote), call, headers, next);
  }
}
