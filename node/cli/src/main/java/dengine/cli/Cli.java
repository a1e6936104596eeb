package dengine.cli;

import dengine.cli.context.CliCommand;
import dengine.cli.context.CommandContext;
import dengine.cli.context.ExitCode;
import dengine.cli.context.InputFiles;
import dengine.cli.etcd.EtcdFlags;
import dengine.cli.log.StackTraces;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/// Runs a command line of `dengine`: parses it with picocli, runs the command, and turns exceptions
/// into messages and exit codes.
final class Cli {

  static final String DEBUG_VARIABLE = "DENGINE_DEBUG";

  private static final List<Class<?>> ABOUT_OTHERS =
      List.of(CommandLine.HelpCommand.class, CompletionCommand.class, ManPageCommand.class);

  private Cli() {}

  /// Runs a command line and waits until the command ends.
  ///
  /// @return the exit code, see [ExitCode]
  static int run(CommandContext process, String... arguments) {
    InputFiles files = new InputFiles(process.in(), process.environment());
    try {
      return execute(
          new CommandContext(
              files, process.out(), process.err(), process.environment(), process.connector()),
          arguments);
    } finally {
      files.deleteCopies();
    }
  }

  private static int execute(CommandContext context, String... arguments) {
    PrintWriter err = new PrintWriter(context.err(), true, StandardCharsets.UTF_8);
    PrintWriter out = new PrintWriter(context.out(), true, StandardCharsets.UTF_8);
    CommandLine line =
        parser(context, neededFor(arguments))
            .setOut(out)
            .setErr(err)
            .setParameterExceptionHandler((e, args) -> usage(e, err))
            .setExecutionExceptionHandler((e, command, parsed) -> failed(e, command, context, err));
    if (arguments.length == 0) {
      line.usage(err);
      return ExitCode.USAGE;
    }
    int code = line.execute(arguments);
    out.flush();
    err.flush();
    return code;
  }

  /// Examining all commands takes longer than most of them run.
  private static List<Class<?>> neededFor(String... arguments) {
    if (arguments.length > 0) {
      for (Class<?> command : Root.COMMANDS) {
        if (!ABOUT_OTHERS.contains(command)
            && Objects.requireNonNull(command.getAnnotation(CommandLine.Command.class))
                .name()
                .equals(arguments[0])) {
          return List.of(command);
        }
      }
    }
    return Root.COMMANDS;
  }

  static CommandLine parser(CommandContext context, List<Class<?>> commands) {
    CommandLine line = new CommandLine(Root.class, new Commands(context));
    commands.forEach(line::addSubcommand);
    line.setCaseInsensitiveEnumValuesAllowed(true);
    // Otherwise a value such as @token would be replaced with a local file of that name.
    line.setExpandAtFiles(false);
    // What follows the name belongs to the program that they run.
    List<String> runners = List.of("lock", "elect");
    line.getSubcommands()
        .forEach((name, command) -> command.setStopAtPositional(runners.contains(name)));
    return line;
  }

  private static int usage(ParameterException e, PrintWriter err) {
    CommandLine command = e.getCommandLine();
    StringBuilder message = new StringBuilder("dengine: ").append(e.getMessage());
    if (e instanceof UnmatchedArgumentException unmatched) {
      boolean startsNode =
          command.getParent() == null || command.getCommand() instanceof ServerCommand;
      EtcdFlags.hint(startsNode ? unmatched.getUnmatched() : List.of())
          .or(() -> replacementOf(command, unmatched.getUnmatched().getFirst()))
          .or(() -> suggestion(unmatched).map(meant -> "did you mean " + meant + "?"))
          .ifPresent(advice -> message.append("; ").append(advice));
    }
    err.println(message);
    err.println("Try '" + command.getCommandSpec().qualifiedName(" ") + " --help'.");
    return ExitCode.USAGE;
  }

  /// A runbook may be years old when it is needed, and its reader is in a hurry.
  private static Optional<String> replacementOf(CommandLine command, String word) {
    if (word.equals("readmit")) {
      return Optional.of(
          "stop all nodes, run 'dengine recover' on the one with the newest data, and start the"
              + " others with empty data directories");
    }
    return word.matches("(--)?cluster-id(=.*)?")
            && command.getCommandName().matches("snapshot|restore|import")
        ? Optional.of(
            "a restore needs no id. Run 'dengine snapshot restore FILE --dir DIR' for the first"
                + " member only, and start the others with empty data directories")
        : Optional.empty();
  }

  /// A command with the same letters, which picocli misses, or else what it finds.
  private static Optional<String> suggestion(UnmatchedArgumentException unmatched) {
    String typed = unmatched.getUnmatched().getFirst();
    return unmatched.getCommandLine().getSubcommands().keySet().stream()
        .filter(command -> Arrays.equals(letters(command), letters(typed)))
        .findFirst()
        .or(() -> unmatched.getSuggestions().stream().findFirst());
  }

  private static int[] letters(String word) {
    return word.chars().sorted().toArray();
  }

  private static int failed(
      Exception thrown, CommandLine command, CommandContext context, PrintWriter err) {
    Failure failure = Failure.of(thrown);
    for (String line : failure.message().lines().toList()) {
      err.println("dengine: " + InputFiles.of(context).withOriginalNames(line));
    }
    Root root = command.getCommandSpec().root().userObject() instanceof Root r ? r : new Root();
    boolean debug = !context.environment().getOrDefault(DEBUG_VARIABLE, "").isBlank();
    if (root.verbose || debug) {
      err.print(StackTraces.escaped(thrown));
      err.flush();
    }
    return failure.exitCode();
  }

  /// Creates the commands for picocli, and passes the context to those that need it.
  private record Commands(CommandContext context) implements IFactory {
    @Override
    public <K> K create(Class<K> type) throws Exception {
      if (type == InputFiles.class) {
        return type.cast(InputFiles.of(context));
      }
      K created = CommandLine.defaultFactory().create(type);
      if (created instanceof CliCommand command) {
        command.setContext(context);
      }
      return created;
    }
  }
}
