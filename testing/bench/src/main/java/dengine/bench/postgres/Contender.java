package dengine.bench.postgres;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// A database with three copies of its tables, and its callers. The benchmark's thread owns it.
///
/// @param <L> describes a load
interface Contender<L> extends AutoCloseable {

  Duration PATIENCE = Duration.ofMinutes(2);

  String name();

  /// Starts the servers and fills the tables. Call [#close] even if this fails.
  void start() throws IOException;

  /// All processes that run between two slots.
  Processes processes();

  /// Waits until the usual node leads, and all copies are up to date.
  void awaitReady();

  /// The load that this database runs for a row of the report.
  L equivalent(L row);

  void warmUp(List<L> loads, Duration time);

  /// Measures one slot, after a lead-in.
  Usage measure(L load, int seconds);

  /// Checks each copy, and returns the number of acknowledged transactions.
  long verify();

  @Override
  void close();
}
