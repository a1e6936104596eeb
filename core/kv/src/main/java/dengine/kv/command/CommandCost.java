package dengine.kv.command;

import dengine.api.Condition;
import dengine.api.KeyRange;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.Transaction;
import java.util.List;

/// Recognizes the commands whose work depends on how much is stored, and not on their own size.
public final class CommandCost {

  private CommandCost() {}

  /// Whether an action may touch any number of keys.
  public static boolean dependsOnData(Action action) {
    return switch (action) {
      case Action.WriteKey unused -> false;
      case Action.Commit(Transaction transaction) -> hasRange(transaction);
      case Action.Lease(LeaseRequest request) -> request instanceof LeaseRequest.Revoke;
      case Action.Compact unused -> true;
      case Action.ChangeRows unused -> false;
      case Action.Malformed unused -> false;
    };
  }

  private static boolean hasRange(Transaction transaction) {
    for (Condition condition : transaction.conditions()) {
      if (condition instanceof Condition.OfRange) {
        return true;
      }
    }
    return hasRange(transaction.operations()) || hasRange(transaction.alternatives());
  }

  private static boolean hasRange(List<Operation> operations) {
    for (Operation operation : operations) {
      boolean range =
          switch (operation) {
            case Operation.Query(RangeQuery query) -> !query.keys().isOneKey();
            case Operation.DeleteRange(KeyRange keys) -> !keys.isOneKey();
            case Operation.Nested(Transaction nested) -> hasRange(nested);
            case Operation.Get unused -> false;
            case Operation.Put unused -> false;
            case Operation.Touch unused -> false;
            case Operation.Delete unused -> false;
          };
      if (range) {
        return true;
      }
    }
    return false;
  }
}
