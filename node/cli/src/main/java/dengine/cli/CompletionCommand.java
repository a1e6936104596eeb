package dengine.cli;

import dengine.cli.context.CliCommand;
import dengine.cli.context.ExitCode;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

@Command(
    name = "generate-completion",
    description = {
      "Print a script that completes commands in bash and zsh.",
      "To use it in the current shell:",
      "  source <(dengine generate-completion)"
    })
final class CompletionCommand extends CliCommand implements Callable<Integer> {

  /// The values of an option, which are constants in the code and lower case in the help.
  private static final Pattern VALUES = Pattern.compile("(?<=_option_args=\\()[^)]*");

  @Spec CommandSpec own = CommandSpec.create();

  @Override
  public Integer call() {
    CommandSpec root = own.root();
    String script = AutoComplete.bash(root.name(), root.commandLine());
    context
        .out()
        .print(
            VALUES.matcher(script).replaceAll(values -> values.group().toLowerCase(Locale.ROOT)));
    return ExitCode.OK;
  }
}
