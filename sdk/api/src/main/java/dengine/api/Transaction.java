package dengine.api;

import java.util.List;
import java.util.Map;

/// An atomic transaction on several keys. Its operations all take effect at one revision, or none
/// does. Readers never see a partial result, and no other write comes between the conditions and
/// the operations.
///
/// ```java
/// KeyValue from = client.get("/accounts/ada").orElseThrow();
/// KeyValue to = client.get("/accounts/bob").orElseThrow();
/// Transaction transfer =
///     Transaction.when(Condition.unchanged(from), Condition.unchanged(to))
///         .then(Operation.put("/accounts/ada", "90"), Operation.put("/accounts/bob", "110"));
/// boolean done = client.commit(transfer).succeeded(); // if not: read again, and try again
/// ```
///
/// @param conditions must all be true for `operations` to run; an empty list counts as true
/// @param operations run in order if all conditions are true
/// @param alternatives run instead if any condition is false
public record Transaction(
    List<Condition> conditions, List<Operation> operations, List<Operation> alternatives) {

  /// Makes unmodifiable copies of the lists.
  public Transaction {
    conditions = List.copyOf(conditions);
    operations = List.copyOf(operations);
    alternatives = List.copyOf(alternatives);
  }

  /// Creates a transaction with these conditions. Set its operations with [#then].
  public static Transaction when(Condition... conditions) {
    return new Transaction(List.of(conditions), List.of(), List.of());
  }

  /// Creates an unconditional transaction.
  public static Transaction of(Operation... operations) {
    return new Transaction(List.of(), List.of(operations), List.of());
  }

  /// Creates an unconditional transaction from a list of operations.
  public static Transaction of(List<Operation> operations) {
    return new Transaction(List.of(), operations, List.of());
  }

  static Transaction putting(Map<Bytes, Bytes> values) {
    return of(
        values.entrySet().stream().map(e -> Operation.put(e.getKey(), e.getValue())).toList());
  }

  /// Whether there is at least one operation, and all operations of both branches are an
  /// [Operation.Get] or an [Operation.Query]. Such a transaction is served like a linearizable
  /// read, normally without a log entry.
  public boolean isReadOnly() {
    return !(operations.isEmpty() && alternatives.isEmpty())
        && onlyReads(operations)
        && onlyReads(alternatives);
  }

  private static boolean onlyReads(List<Operation> branch) {
    for (Operation operation : branch) {
      if (!(operation instanceof Operation.Get || operation instanceof Operation.Query)) {
        return false;
      }
    }
    return true;
  }

  /// Returns a copy that runs these operations if all conditions are true.
  public Transaction then(Operation... whatToDo) {
    return new Transaction(conditions, List.of(whatToDo), alternatives);
  }

  /// Returns a copy that runs these operations if any condition is false. The default is none.
  public Transaction otherwise(Operation... whatToDo) {
    return new Transaction(conditions, operations, List.of(whatToDo));
  }
}
