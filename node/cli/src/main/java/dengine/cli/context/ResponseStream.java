package dengine.cli.context;

import io.grpc.Context;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The responses of a streaming call that has no deadline, but must not fall silent. The time that
/// its consumer takes does not count.
final class ResponseStream<T> implements AutoCloseable {
  private final Context.CancellableContext context = Context.current().withCancellation();
  private final Duration timeout;
  private final Iterator<T> responses;

  /// Starts the call, and waits for its first response.
  ResponseStream(Supplier<Iterator<T>> call, Duration timeout) {
    this.timeout = timeout;
    Context before = context.attach();
    try {
      this.responses = call.get();
    } finally {
      context.detach(before);
    }
    var _ = await();
  }

  void forEach(Consumer<T> sink) {
    while (await()) {
      sink.accept(responses.next());
    }
  }

  /// gRPC reports a cancellation with a `TimeoutException` as an exceeded deadline.
  private boolean await() {
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    var _ =
        arrived.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS).exceptionally(context::cancel);
    try {
      return responses.hasNext();
    } finally {
      arrived.complete(true);
    }
  }

  @Override
  public void close() {
    context.close();
  }
}
