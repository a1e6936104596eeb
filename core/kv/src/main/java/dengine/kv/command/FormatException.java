package dengine.kv.command;

/// Ends the parsing of a command. [LogCommand] turns it into [Action.Malformed].
final class FormatException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  FormatException(String fault) {
    super(fault, null, false, false);
  }
}
