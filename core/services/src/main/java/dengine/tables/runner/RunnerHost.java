package dengine.tables.runner;

import dengine.engine.Completion;
import dengine.engine.spi.Capacity;
import dengine.kv.rows.RowView;
import java.util.Optional;
import java.util.OptionalLong;

/// What a [Runner] needs from its node. A unit test implements it without one. Thread-safe.
public interface RunnerHost {

  /// The term in which the node leads a cluster that supports tables; otherwise 0.
  long leadingTerm();

  /// Whether all members can read the forms of rows that cluster version 3.10 has introduced.
  default boolean permitsNewRows() {
    return true;
  }

  /// Appends a `RowBatch` to the log.
  ///
  /// @param completion gets the result once the node's store has applied the entry
  void propose(byte[] command, Completion completion);

  /// Opens a view of the node's store.
  ///
  /// @throws dengine.api.ClosedException if the node is stopping, and has closed its store
  RowView rows();

  /// An index that the node has applied.
  long appliedIndex();

  /// See [dengine.engine.application.ServiceSupport#doubtedIndex].
  default long doubtedIndex() {
    return 0;
  }

  /// The size and the quota of the node's store.
  Capacity capacity();

  /// By how many bytes the state may grow until the first voter is full.
  long freeBytes();

  /// By how many bytes calls that finish work may exceed the quota of the fullest voter. Results
  /// and the work of other consumers lie there too, so with 1/16 of it, a backlog may never drain.
  default long reserveBytes() {
    Capacity own = capacity();
    long quota = own.isLimited() ? Math.min(own.limitBytes(), own.lastingBytes() + freeBytes()) : 0;
    return reserveBase(quota) / 16 * 3;
  }

  /// See [dengine.kv.KeyValueStore#reserveBase].
  default long reserveBase(long quotaBytes) {
    return quotaBytes;
  }

  /// The time that the wall clocks of a majority have reached; empty if it is not known.
  ///
  /// @param recorded the result is earlier than this only if a majority of all voters says so
  OptionalLong timeOfDay(long recorded);

  /// The random number of the node's data directory.
  default long incarnation() {
    return 0;
  }

  /// Stops the node, because its store has failed.
  void stop(Throwable cause);

  /// By how many milliseconds the time of a log entry may have been rounded down.
  default long roundingMillis() {
    return 1;
  }

  /// A command, a timer or a query has failed. It has been logged.
  ///
  /// @param what its kind and name, as in the log
  default void handlerFailed(String what, Throwable cause) {}

  /// Which member may run a release without a migration; empty if none does.
  default Optional<String> obstacleToMigration(String service, String jobId) {
    return Optional.empty();
  }

  /// Which member may still use a table, and what to do about that; empty if none does.
  ///
  /// @param table its stored name; empty for the whole service
  default Optional<String> obstacleToDrop(String service, String table) {
    return Optional.empty();
  }
}
