package dengine.etcd;

import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// A call of a gRPC method that did not arrive by gRPC. The connection's event
/// loop starts it and gets the answers; the service may answer on any thread.
final class GatewayCall<Q, R> extends ServerCall<Q, R> {

  /// Gets the responses, on the connection's event loop.
  interface Answers {

    /// An encoded response.
    void message(byte[] response);

    void closed(Status status);
  }

  private final ServerMethodDefinition<Q, R> method;
  private final Channel connection;
  private final Answers answers;
  private final Attributes attributes;
  private Listener<Q> listener = new Listener<>() {};
  private volatile boolean cancelled;

  /// Bytes of responses on their way to the event loop, which the connection does not count yet.
  private final AtomicLong queued = new AtomicLong();

  GatewayCall(ServerMethodDefinition<Q, R> method, Channel connection, Answers answers) {
    this.method = method;
    this.connection = connection;
    this.answers = answers;
    Attributes.Builder known =
        Attributes.newBuilder().set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, connection.remoteAddress());
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    if (tls != null) {
      known.set(Grpc.TRANSPORT_ATTR_SSL_SESSION, tls.engine().getSession());
    }
    this.attributes = known.build();
  }

  /// Starts the call with all its requests.
  void start(Metadata headers, List<Message> requests) {
    listener = method.getServerCallHandler().startCall(this, headers);
    if (!cancelled) {
      for (Message request : requests) {
        listener.onMessage(
            method.getMethodDescriptor().parseRequest(request.toByteString().newInput()));
      }
      listener.onHalfClose();
      listener.onReady();
    }
  }

  /// The caller has read what was sent.
  void ready() {
    listener.onReady();
  }

  /// The caller has gone away.
  void cancel() {
    if (!cancelled) {
      cancelled = true;
      listener.onCancel();
    }
  }

  @Override
  public void request(int messages) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(R message) {
    byte[] encoded;
    try (InputStream content = method.getMethodDescriptor().streamResponse(message)) {
      encoded = content.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    queued.addAndGet(encoded.length);
    connection.eventLoop().execute(() -> pass(encoded));
  }

  private void pass(byte[] response) {
    if (cancelled) {
      return;
    }
    answers.message(response);
    if (queued.addAndGet(-response.length) == 0 && isReady()) {
      ready();
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    connection
        .eventLoop()
        .execute(
            () -> {
              if (!cancelled) {
                cancelled = true;
                answers.closed(status);
                listener.onComplete();
              }
            });
  }

  @Override
  public boolean isReady() {
    return queued.get() < connection.bytesBeforeUnwritable();
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  @Override
  public MethodDescriptor<Q, R> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
