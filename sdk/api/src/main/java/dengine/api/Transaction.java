package dengine.api;

import java.util.List;
import java.util.Map;

/// Operations on several keys that take place together: all at one revision, or none. Nobody sees
/// one without the others, and nothing happens between the conditions and the operations.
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
/// @param conditions all must be true for `operations` to take place; none is always true
/// @param operations in their order
/// @param alternatives take place instead if a condition is not true
public record Transaction(
    List<Condition> conditions, List<Operation> operations, List<Operation> alternatives) {

  public Transaction {
    conditions = List.copyOf(conditions);
    operations = List.copyOf(operations);
    alternatives = List.copyOf(alternatives);
  }

  /// A transaction that does something if all of this is true; what, [#then] says.
  public static Transaction when(Condition... conditions) {
    return new Transaction(List.of(conditions), List.of(), List.of());
  }

  /// A transaction that does this in any case.
  public static Transaction of(Operation... operations) {
    return new Transaction(List.of(), List.of(operations), List.of());
  }

  /// A transaction that does this in any case: a batch that was collected step by step.
  public static Transaction of(List<Operation> operations) {
    return new Transaction(List.of(), operations, List.of());
  }

  static Transaction putting(Map<Bytes, Bytes> values) {
    return of(
        values.entrySet().stream().map(e -> Operation.put(e.getKey(), e.getValue())).toList());
  }

  /// This transaction with what it does if all conditions are true.
  public Transaction then(Operation... whatToDo) {
    return new Transaction(conditions, List.of(whatToDo), alternatives);
  }

  /// This transaction with what it does if a condition is not true. Nothing unless called.
  public Transaction otherwise(Operation... whatToDo) {
    return new Transaction(conditions, operations, List.of(whatToDo));
  }
}
