package dengine.api.spi;

import dengine.api.DEngineException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/// Converts between a [DEngineException] that is thrown and one that fails a future.
public final class AsyncCalls {
  private AsyncCalls() {}

  /// Starts a call. If it is rejected at once, the future fails instead.
  public static <T> CompletableFuture<T> start(Supplier<CompletableFuture<T>> call) {
    try {
      return call.get();
    } catch (DEngineException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  /// Waits uninterruptibly for a call, and throws its [DEngineException] unwrapped.
  public static <T> T await(CompletableFuture<T> call) {
    try {
      return call.join();
    } catch (CompletionException failure) {
      throw failure.getCause() instanceof DEngineException known ? known : failure;
    }
  }
}
