package dengine.cli.context;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// Reads passwords from a file, standard input or the terminal.
public final class Passwords {

  private static final int MAX_KIBIBYTES = 1024;

  private Passwords() {}

  /// Reads the first line of a file, or of standard input for `-`.
  ///
  /// @throws CommandException with this exit code if the file is unreadable or the line is empty
  public static char[] read(CommandContext context, Path file, int exitCode) {
    Optional<char[]> typed = InputFiles.isDash(file) ? ask("Password: ") : Optional.empty();
    if (typed.isPresent()) {
      return typed.get();
    }
    InputFiles files = InputFiles.of(context);
    String name = InputFiles.name(files.expand(file));
    try {
      String line = files.firstLine(file, MAX_KIBIBYTES);
      if (line.isEmpty()) {
        throw new CommandException(
            exitCode, name + ": the password is empty; write it on the first line");
      }
      return line.toCharArray();
    } catch (IOException e) {
      throw new CommandException(exitCode, name + ": " + PathCheck.reason(e));
    }
  }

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
