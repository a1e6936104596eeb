package dengine.cli.context;

/// Ends a command with a message on standard error and an exit code.
public final class CommandException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private final int exitCode;

  public CommandException(int exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  /// The command line is invalid.
  public static CommandException usage(String message) {
    return new CommandException(ExitCode.USAGE, message);
  }

  public int exitCode() {
    return exitCode;
  }
}
