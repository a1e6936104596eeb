package dengine.kv.command;

import dengine.api.LeaseRequest;
import dengine.api.Transaction;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.rows.RowBatch;

/// What a [LogCommand] asks the store to do. Every stage switches over this type without a default,
/// so a new action does not compile until it is authorized, charged to the quota and executed.
public sealed interface Action {

  /// A put, delete or compare-and-swap of one key.
  ///
  /// @param write points into the log entry
  record WriteKey(EncodedCommand write) implements Action {}

  /// A transaction.
  record Commit(Transaction transaction) implements Action {}

  /// A request about key leases.
  ///
  /// @param request never [LeaseRequest.ListAll]
  record Lease(LeaseRequest request) implements Action {}

  /// A compaction of the history.
  ///
  /// @param revision the oldest revision that can still be read afterwards
  /// @param automatic whether the leader proposed it. It then also removes the changes of the
  ///     revision itself
  record Compact(long revision, boolean automatic) implements Action {}

  /// A change of a service's rows, or a takeover by its runner.
  record ChangeRows(RowBatch batch) implements Action {}

  /// Bytes that are not a command. Every node finds the same fault, so none changes a key, and none
  /// stops.
  record Malformed(String fault) implements Action {}
}
