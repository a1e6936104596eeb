package dengine.cli;

import dengine.cli.context.CliCommand;
import dengine.cli.context.ExitCode;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// Writes the manual page `dengine(1)` from the help of all commands, for the server's archive.
@Command(
    name = "generate-man-page",
    hidden = true,
    description = "Print the man page in roff format.")
final class ManPageCommand extends CliCommand implements Callable<Integer> {

  private static final int WIDTH = 72;

  @Spec CommandSpec own = CommandSpec.create();

  @Override
  public Integer call() {
    CommandSpec root = own.root();
    StringBuilder page = new StringBuilder();
    page.append(".TH DENGINE 1\n.SH NAME\n")
        .append(text("dengine - " + String.join(" ", root.usageMessage().description())))
        .append(".SH SYNOPSIS\n.B dengine\n.I COMMAND\n.SH COMMANDS\n");
    root.subcommands().values().stream().distinct().forEach(command -> add(page, command));
    page.append(".SH FILES\n")
        .append(
            text(
                "The manual is in docs/ in the installation directory. Exit codes are listed in"
                    + " docs/commands.md."));
    context.out().print(page);
    return ExitCode.OK;
  }

  private static void add(StringBuilder page, CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    if (spec.usageMessage().hidden()) {
      return;
    }
    page.append(".SS ").append(text(spec.qualifiedName(" ")));
    // As printed, so that the two cannot differ; 'man' indents it.
    command.setUsageHelpWidth(WIDTH);
    page.append(".nf\n").append(text(command.getUsageMessage(Ansi.OFF))).append(".fi\n");
    command.getSubcommands().values().stream().distinct().forEach(below -> add(page, below));
  }

  /// The same text for troff, to which a backslash, a hyphen, and a dot or an apostrophe at the
  /// beginning of a line mean something else.
  private static String text(String plain) {
    StringBuilder lines = new StringBuilder();
    plain
        .replace("\\", "\\e")
        .replace("-", "\\-")
        .lines()
        .map(line -> line.startsWith(".") || line.startsWith("'") ? "\\&" + line : line)
        .forEach(line -> lines.append(line.stripTrailing()).append('\n'));
    return lines.toString();
  }
}
