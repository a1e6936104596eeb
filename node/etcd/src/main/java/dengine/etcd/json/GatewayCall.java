package dengine.etcd.json;

import com.google.protobuf.Message;
import dengine.engine.spi.Execution;
import dengine.etcd.json.JsonRoutes.Route;
import dengine.grpc.call.Calls;
import dengine.grpc.direct.DirectCall;
import dengine.grpc.server.HttpExchange;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Adapts a JSON gateway request to a gRPC server call. The connection's event loop starts it and
/// receives the responses; the service may respond on any thread.
final class GatewayCall<Q, R> extends ServerCall<Q, R> {

  /// The call is not ready while this much waits to be sent.
  private static final int MAX_UNSENT_BYTES = 64 << 10;

  /// Printing a larger response would hold up the event loop.
  private static final int SMALL_BYTES = 32 << 10;

  private final Route route;
  private final ServerMethodDefinition<Q, R> method;
  private final Channel connection;
  private final HttpExchange exchange;
  private final Attributes attributes;
  private Listener<Q> listener = new Listener<>() {};
  private volatile boolean cancelled;

  /// Completes when all that was written so far has been sent; null before the first part.
  private @Nullable ChannelFuture written;

  private @Nullable Future<?> timer;

  /// Bytes of responses that have not been sent yet.
  private final AtomicLong queued = new AtomicLong();

  /// Completes when the event loop has had all that was sent so far. Guarded by `this`.
  private CompletableFuture<?> passed = CompletableFuture.completedFuture(null);

  GatewayCall(ServerMethodDefinition<Q, R> method, Route route, HttpExchange exchange) {
    this.route = route;
    this.method = method;
    this.connection = exchange.connection();
    this.exchange = exchange;
    this.attributes = Calls.attributes(connection);
  }

  /// Starts the call with all its requests.
  void start(Metadata headers, @Nullable Deadline deadline, List<Message> requests) {
    exchange.onCancel(this::cancel);
    Context context = Context.ROOT;
    if (deadline != null) {
      context = context.withValue(DirectCall.DEADLINE, deadline);
      long nanos = deadline.timeRemaining(TimeUnit.NANOSECONDS);
      timer = connection.eventLoop().schedule(this::expire, nanos, TimeUnit.NANOSECONDS);
    }
    context.run(() -> start(headers, requests));
  }

  private void start(Metadata headers, List<Message> requests) {
    listener = method.getServerCallHandler().startCall(this, headers);
    for (Message request : requests) {
      listener.onMessage(
          method.getMethodDescriptor().parseRequest(request.toByteString().newInput()));
    }
    listener.onHalfClose();
    listener.onReady();
  }

  private void cancel() {
    if (end()) {
      listener.onCancel();
    }
  }

  private void expire() {
    if (end()) {
      var unused = finish(DirectCall.EXPIRED);
      listener.onCancel();
    }
  }

  /// Ends the call, and returns whether it was still running.
  private boolean end() {
    if (timer != null) {
      timer.cancel(false);
    }
    boolean running = !cancelled;
    cancelled = true;
    return running;
  }

  @Override
  public void request(int messages) {}

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(R message) {
    Message response = parsed(message);
    int bytes = response.getSerializedSize();
    queued.addAndGet(bytes);
    CompletableFuture<ByteBuf> json =
        CompletableFuture.supplyAsync(
            () -> JsonResponses.print(route, response, connection.alloc()),
            bytes > SMALL_BYTES ? Execution.THREADS::execute : connection.eventLoop());
    inTurn(json, printed -> pass(printed, bytes));
  }

  private Message parsed(R message) {
    if (message instanceof Message known) {
      return known;
    }
    try (InputStream encoded = method.getMethodDescriptor().streamResponse(message)) {
      return route.response().getParserForType().parseFrom(encoded);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Has the event loop take a result, after those before it.
  private synchronized <T> void inTurn(CompletableFuture<T> result, Consumer<T> take) {
    passed =
        result.thenAcceptBothAsync(
            passed, (one, unused) -> take.accept(one), connection.eventLoop());
    var unused =
        passed.exceptionally(
            bug -> {
              connection.pipeline().fireExceptionCaught(bug);
              return null;
            });
  }

  private void pass(ByteBuf json, int bytes) {
    var unused =
        write(json)
            .addListener(
                sent -> {
                  if (queued.addAndGet(-bytes) < MAX_UNSENT_BYTES && !cancelled) {
                    listener.onReady();
                  }
                });
  }

  /// Writes the only response, or the next line of a stream.
  private ChannelFuture write(ByteBuf json) {
    if (!route.isStream()) {
      written =
          exchange.write(
              HttpExchange.response(
                  HttpResponseStatus.OK, HttpHeaderValues.APPLICATION_JSON, json));
      return written;
    }
    if (written == null) {
      HttpResponse head = new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);
      head.headers().set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON);
      var unused = exchange.write(head);
    }
    written = exchange.write(new DefaultHttpContent(json));
    return written;
  }

  /// Writes what the response still lacks.
  private ChannelFuture finish(Status status) {
    if (written == null && !status.isOk()) {
      return exchange.write(JsonResponses.failure(status));
    }
    if (!route.isStream()) {
      return written == null ? write(JsonResponses.utf8("{}")) : written;
    }
    var unused = write(status.isOk() ? Unpooled.EMPTY_BUFFER : JsonResponses.streamError(status));
    return exchange.write(LastHttpContent.EMPTY_LAST_CONTENT);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    inTurn(CompletableFuture.completedFuture(status), this::closed);
  }

  private void closed(Status status) {
    if (end()) {
      // The response counts against the node's memory until the service hears of the end.
      var unused = finish(status).addListener(ignored -> listener.onComplete());
    }
  }

  @Override
  public boolean isReady() {
    return queued.get() < MAX_UNSENT_BYTES;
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
