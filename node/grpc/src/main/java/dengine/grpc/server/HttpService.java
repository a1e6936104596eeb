package dengine.grpc.server;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Passes a port's plain HTTP requests to their handler. While the node starts, requests wait, as
/// they do at etcd, and get a 503 if that takes too long. Thread-safe.
final class HttpService {

  private static final int MAX_WAIT_SECONDS = 10;
  private static final int MAX_WAITING_BYTES = 16 << 20;

  private volatile @Nullable BiConsumer<FullHttpRequest, HttpExchange> handler;
  private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();
  private final AtomicLong waitingBytes = new AtomicLong();
  private volatile boolean expected;

  void register(BiConsumer<FullHttpRequest, HttpExchange> served) {
    handler = served;
  }

  /// Sets whether the node is still starting. Requests wait until it has finished.
  void expect(boolean more) {
    expected = more;
    if (!more) {
      waiting.forEach(Runnable::run);
    }
  }

  boolean isOffered() {
    return expected || handler != null;
  }

  /// Serves and releases a request, on its connection's event loop.
  void serve(FullHttpRequest request, HttpExchange exchange) {
    long bytes = expected ? headerBytes(request) + request.content().readableBytes() : 0;
    if (bytes == 0 || waitingBytes.get() + bytes > MAX_WAITING_BYTES) {
      serveNow(request, exchange);
      return;
    }
    waitingBytes.addAndGet(bytes);
    CompletableFuture<Boolean> due = new CompletableFuture<>();
    Runnable wake = () -> due.complete(true);
    waiting.add(wake);
    if (!expected) {
      wake.run();
    }
    var timeout =
        exchange.connection().eventLoop().schedule(wake, MAX_WAIT_SECONDS, TimeUnit.SECONDS);
    var unused =
        due.thenRunAsync(
            () -> {
              timeout.cancel(false);
              waiting.remove(wake);
              waitingBytes.addAndGet(-bytes);
              serveNow(request, exchange);
            },
            exchange.connection().eventLoop());
  }

  private void serveNow(FullHttpRequest request, HttpExchange exchange) {
    BiConsumer<FullHttpRequest, HttpExchange> served = expected ? null : handler;
    try {
      if (served == null) {
        exchange.respond(
            HttpResponseStatus.SERVICE_UNAVAILABLE,
            HttpHeaderValues.APPLICATION_JSON,
            "{\"code\":14,\"message\":\"the node is starting; try again\"}");
      } else if (!exchange.isOver()) {
        served.accept(request, exchange);
      }
    } finally {
      request.release();
    }
  }

  /// Roughly the memory that a request takes without its body.
  static long headerBytes(FullHttpRequest request) {
    long bytes = 512L + request.uri().length();
    for (Map.Entry<String, String> header : request.headers()) {
      bytes += 64L + header.getKey().length() + header.getValue().length();
    }
    return bytes;
  }
}
