package dengine.grpc.call;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;

/// Lets a service send its response headers before the first message. Clients of the original
/// d-engine wait for the headers to confirm that a watch has started before they write. By default,
/// gRPC would send them only with the first event.
public final class EarlyHeadersInterceptor implements ServerInterceptor {

  private static final Context.Key<Runnable> SEND = Context.key("dengine-early-headers");

  /// Sends the headers of the call that is being handled, unless they were sent.
  public static Runnable ofThisCall() {
    Runnable send = SEND.get();
    return send == null ? () -> {} : send;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (call.getMethodDescriptor().getType().serverSendsOneMessage()) { // its headers wait for it
      return next.startCall(call, headers);
    }
    HeadedCall<Q, R> headed = new HeadedCall<>(call);
    return Contexts.interceptCall(
        Context.current().withValue(SEND, headed::sendEarly), headed, headers, next);
  }

  /// A call whose headers are sent once. The first event may come on another thread while they are
  /// sent: hence the lock.
  private static final class HeadedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private boolean sent;

    HeadedCall(ServerCall<Q, R> call) {
      super(call);
    }

    synchronized void sendEarly() {
      if (!sent) {
        sent = true;
        super.sendHeaders(new Metadata());
      }
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!sent) {
        sent = true;
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      sent = true;
      super.close(status, trailers);
    }
  }
}
