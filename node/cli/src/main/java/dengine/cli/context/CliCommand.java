package dengine.cli.context;

/// The base of a command that uses the streams, variables or connections of its process.
public abstract class CliCommand {

  @SuppressWarnings("NullAway.Init") // set by the factory that creates commands for picocli
  protected CommandContext context;

  /// Called once, before the command runs.
  public final void setContext(CommandContext context) {
    this.context = context;
  }
}
