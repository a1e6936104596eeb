package dengine.cli.context;

import java.io.Console;
import java.util.Optional;

/// Asks for passwords at the terminal, which does not show them.
public final class Passwords {

  private Passwords() {}

  /// Asks for one.
  ///
  /// @return empty if there is no terminal
  /// @throws CommandException if the user gave none
  @SuppressWarnings("SystemConsoleNull") // since Java 25 it is null again without a terminal
  public static Optional<char[]> ask(String prompt) {
    Console console = System.console();
    if (console == null || !console.isTerminal()) {
      return Optional.empty();
    }
    char[] given = console.readPassword("%s", prompt);
    if (given == null) {
      throw CommandException.usage("no password was given; nothing was changed");
    }
    return Optional.of(given);
  }
}
