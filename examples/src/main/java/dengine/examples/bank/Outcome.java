package dengine.examples.bank;

/// The result of a [BankCommand].
public sealed interface Outcome {

  /// The command was executed.
  ///
  /// @param balance of the account that got the money
  record Done(long balance) implements Outcome {}

  /// Nothing was changed.
  record Rejected(String why) implements Outcome {}
}
