package dengine.tables;

import dengine.api.ReadPolicy;
import dengine.kv.rows.RowView;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Runs a lookup on a node's store once a read policy is satisfied.
@FunctionalInterface
public interface Reads {

  /// Starts a read. A rejection is returned as a failed future.
  ///
  /// @param lookup is quick, and may run more than once. The future has the result of its last run
  CompletableFuture<RowView> read(ReadPolicy policy, Duration deadline, Supplier<RowView> lookup);
}
