package dengine.grpc.call;

import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;

/// Reports a request that cannot be parsed with the status that the marshaller threw. gRPC parses
/// where it expects no failure: it would log each one with a stack trace, and respond with
/// `UNKNOWN`. So gRPC passes the bytes through, and they are parsed here.
public final class ParseErrorInterceptor implements ServerInterceptor {

  /// Passes messages through unparsed.
  static final Marshaller<InputStream> RAW =
      new Marshaller<>() {
        @Override
        public InputStream stream(InputStream message) {
          return message;
        }

        @Override
        public InputStream parse(InputStream message) {
          return message;
        }
      };

  private ParseErrorInterceptor() {}

  /// Wraps a service so that its parse errors are reported.
  public static ServerServiceDefinition around(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(
        ServerInterceptors.useMarshalledMessages(service, RAW), new ParseErrorInterceptor());
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall<Q, R> rejectable = new CloseOnceCall<>(call);
    return new Requests<>(rejectable, next.startCall(rejectable, headers));
  }

  /// Delivers the requests of one call, until one cannot be parsed.
  private static final class Requests<Q> extends ForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private ServerCall.Listener<Q> service;

    Requests(ServerCall<Q, ?> call, ServerCall.Listener<Q> service) {
      this.call = call;
      this.service = service;
    }

    @Override
    protected ServerCall.Listener<Q> delegate() {
      return service;
    }

    @Override
    public void onMessage(Q message) {
      try {
        service.onMessage(message);
      } catch (StatusRuntimeException e) {
        call.close(e.getStatus(), new Metadata());
        service.onCancel();
        service = new ServerCall.Listener<>() {};
      }
    }
  }
}
