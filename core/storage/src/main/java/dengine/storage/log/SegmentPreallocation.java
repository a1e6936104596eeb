package dengine.storage.log;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/// Prepares one log file in advance, on a thread that exists only for that. The log thread owns
/// this object; the preparing thread calls only [#isCancelled].
final class SegmentPreallocation<T> {

  private final ThreadFactory threads;
  private @Nullable FutureTask<T> task;
  private volatile boolean cancelled;

  SegmentPreallocation(ThreadFactory threads) {
    this.threads = threads;
  }

  /// Starts this work on a new thread, unless a result of earlier work was not taken yet.
  void begin(Callable<T> work) {
    if (task == null) {
      FutureTask<T> begun = new FutureTask<>(work);
      threads.newThread(begun).start();
      task = begun; // only once the thread runs: otherwise [#take] would wait for ever
    }
  }

  /// Takes the result, and waits for it if necessary, ignoring interrupts; empty if no work was
  /// started.
  ///
  /// @throws StorageException when the work failed; other work can start then
  Optional<T> take() throws IOException {
    FutureTask<T> begun = task;
    if (begun == null) {
      return Optional.empty();
    }
    task = null;
    boolean interrupted = false;
    try {
      while (true) {
        try {
          return Optional.of(begun.get());
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } catch (ExecutionException e) {
      throw failureOf(e);
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Asks the work to end early. A result that is ready can still be taken.
  void cancel() {
    cancelled = true;
  }

  /// Whether the work should end early. The work itself asks this between its steps.
  boolean isCancelled() {
    return cancelled;
  }

  private static StorageException failureOf(ExecutionException e) throws IOException {
    return switch (e.getCause()) {
      case StorageException failure -> failure;
      case IOException failure -> throw failure;
      case null, default -> throw new IOException(e.getCause());
    };
  }
}
