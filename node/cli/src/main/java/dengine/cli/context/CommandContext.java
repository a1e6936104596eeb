package dengine.cli.context;

import dengine.engine.file.PortableFiles;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// The environment of a command: its streams, variables and connections. Tests replace it.
///
/// @param in standard input
/// @param out standard output, for results only
/// @param err standard error, for messages
/// @param environment the environment variables
/// @param connector opens connections to clusters
public record CommandContext(
    InputStream in,
    PrintStream out,
    PrintStream err,
    Map<String, String> environment,
    Connector connector) {

  /// The path by which the user called this command; `bin/dengine` sets it.
  private static final String COMMAND_VARIABLE = "DENGINE_COMMAND";

  private static final Pattern SAFE_IN_A_SHELL = Pattern.compile("[A-Za-z0-9_@%+=:,./-]+");

  /// Prints a message for the user on standard error.
  public void report(String message) {
    err.println("dengine: " + message);
  }

  /// Whether standard output is a terminal. Only the launcher can tell: it passes `COLUMNS` to no
  /// other kind of output, whereas a shell may export it to any process.
  public boolean isTerminal() {
    return environment.containsKey(COMMAND_VARIABLE)
        && !environment.getOrDefault("COLUMNS", "").isBlank();
  }

  /// A command line that calls this command with these arguments, quoted so that the user can paste
  /// it into a shell.
  public String commandLine(List<String> arguments) {
    String command = environment.getOrDefault(COMMAND_VARIABLE, "dengine");
    return quoted(command)
        + " "
        + arguments.stream().map(CommandContext::quoted).collect(Collectors.joining(" "));
  }

  /// Quotes a word, if necessary, so that a shell passes it on as it is.
  public static String quoted(String word) {
    if (PortableFiles.WINDOWS) {
      boolean safe = SAFE_IN_A_SHELL.matcher(word.replace('\\', '/')).matches();
      return safe ? word : '"' + word.replace("\"", "\"\"") + '"';
    }
    return SAFE_IN_A_SHELL.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
