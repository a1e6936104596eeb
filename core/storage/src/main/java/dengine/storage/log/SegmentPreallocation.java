package dengine.storage.log;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Preallocates the next log segment on a dedicated thread. The log thread owns
/// this object; the preparing thread calls only [#isCancelled].
final class SegmentPreallocation<T> {

  private final ThreadFactory threads;
  private @Nullable CompletableFuture<T> task;
  private volatile boolean cancelled;

  SegmentPreallocation(ThreadFactory threads) {
    this.threads = threads;
  }

  /// Starts this work on a new thread, unless a result of earlier work was not taken yet.
  void begin(Supplier<T> work) {
    if (task == null) {
      // Assigned only once the thread runs: otherwise take() would wait forever.
      task = CompletableFuture.supplyAsync(work, run -> threads.newThread(run).start());
    }
  }

  /// Sets a result that the caller has prepared itself. The previous one must have been taken.
  void set(T result) {
    task = CompletableFuture.completedFuture(result);
  }

  /// Takes the result, and waits for it if necessary, ignoring interrupts; empty if no work was
  /// started.
  ///
  /// @throws StorageException when the work failed; other work can start then
  Optional<T> take() throws IOException {
    CompletableFuture<T> begun = task;
    if (begun == null) {
      return Optional.empty();
    }
    task = null;
    try {
      return Optional.of(begun.join());
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageException failure) {
        throw failure;
      }
      throw new IOException(e.getCause());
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
}
