package dengine.embedded.request;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Decides when and on which thread a lookup runs.
interface ReadScheduler {

  /// Runs a lookup without blocking the caller. It may be abandoned and started again, so it must
  /// have no side effects.
  ///
  /// @return the result of the lookup, or its failure, which is not wrapped
  <T> CompletableFuture<T> submit(Supplier<T> lookup);
}
