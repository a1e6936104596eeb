package dengine.grpc.call;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;

/// Reports a request that cannot be parsed with the status that the marshaller threw. gRPC parses
/// where it expects no failure: it would log each one with a stack trace, and answer `UNKNOWN`. So
/// gRPC passes the bytes through, and they are parsed here.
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
    RefusableCall<Q, R> refusable = new RefusableCall<>(call);
    return new Requests<>(refusable, next.startCall(refusable, headers));
  }

  /// Delivers the requests of one call, until one cannot be parsed.
  private static final class Requests<Q> extends ForwardingServerCallListener<Q> {
    private final RefusableCall<Q, ?> call;
    private ServerCall.Listener<Q> service;

    Requests(RefusableCall<Q, ?> call, ServerCall.Listener<Q> service) {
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

  /// A call that ends once, by its service or by a parse error. One thread may answer a session
  /// while another refuses its next request, and gRPC's calls are not thread-safe: hence the lock,
  /// which is never contended otherwise.
  private static final class RefusableCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private boolean ended;

    RefusableCall(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!ended) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(R message) {
      if (!ended) {
        super.sendMessage(message);
      }
    }

    @Override
    public synchronized void request(int messages) {
      if (!ended) {
        super.request(messages);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!ended) {
        ended = true;
        super.close(status, trailers);
      }
    }
  }
}
