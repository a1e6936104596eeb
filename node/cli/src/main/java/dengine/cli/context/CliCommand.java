package dengine.cli.context;

/// Base class for commands that use the process's streams, environment variables or connections.
public abstract class CliCommand {

  @SuppressWarnings("NullAway.Init") // set by the factory that creates commands for picocli
  protected CommandContext context;

  /// Called once, before the command runs.
  public final void setContext(CommandContext context) {
    this.context = context;
  }
}
