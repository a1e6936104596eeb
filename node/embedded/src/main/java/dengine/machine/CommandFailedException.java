package dengine.machine;

/// The command was committed, and [SimpleStateMachine#apply] threw the exception that is the cause
/// of this one. Whatever `apply` had changed until then stays changed, on every node.
public final class CommandFailedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /// @param cause what the state machine threw
  public CommandFailedException(Exception cause) {
    super("the state machine threw " + cause, cause);
  }
}
