package dengine.cli.context;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The responses of a streaming call that has no deadline, but must not fall silent. The time that
/// its consumer takes does not count.
final class ResponseStream<T> implements AutoCloseable {
  private final BlockingClientCall<?, T> call;
  private final Duration timeout;
  private final @Nullable T first;

  /// Waits for the first response.
  ResponseStream(BlockingClientCall<?, T> call, Duration timeout) {
    this.call = call;
    this.timeout = timeout;
    this.first = next();
  }

  void forEach(Consumer<T> sink) {
    for (T response = first; response != null; response = next()) {
      sink.accept(response);
    }
  }

  /// Returns null at the end of the stream.
  private @Nullable T next() {
    try {
      return call.read(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (StatusException failed) {
      throw failed.getStatus().asRuntimeException(failed.getTrailers());
    } catch (TimeoutException silent) {
      close();
      throw Status.DEADLINE_EXCEEDED.withCause(silent).asRuntimeException();
    } catch (InterruptedException interrupted) {
      close();
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(interrupted).asRuntimeException();
    }
  }

  @Override
  public void close() {
    call.cancel("the command has stopped reading", null);
  }
}
