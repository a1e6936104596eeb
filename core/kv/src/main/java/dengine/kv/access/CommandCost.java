package dengine.kv.access;

import dengine.api.Condition;
import dengine.api.KeyRange;
import dengine.api.Operation;
import dengine.api.RangeQuery;
import dengine.api.Transaction;
import dengine.kv.CompactCommand;
import dengine.kv.MalformedCommandException;
import dengine.kv.TransactionCommand;
import dengine.kv.lease.LeaseCommand;
import java.util.List;

/// Recognizes the commands whose work depends on how much is stored, and not on their own size.
final class CommandCost {

  /// A longer transaction is not read twice only to find that out.
  private static final int MAX_READ_BYTES = 2048;

  private CommandCost() {}

  /// Whether a command, without caller and number, may touch any number of keys.
  static boolean mayTakeLong(byte[] command) {
    if (!TransactionCommand.is(command)) {
      return CompactCommand.is(command)
          || (LeaseCommand.is(command) && LeaseCommand.endsOne(command));
    }
    try {
      return command.length > MAX_READ_BYTES
          || hasRange(TransactionCommand.decode(command).transaction());
    } catch (MalformedCommandException malformed) {
      return false;
    }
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
