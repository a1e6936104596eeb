package dengine.cli.output;

import dengine.cli.context.CommandContext;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--output` of commands that print a table by default.
public final class OutputOption {

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json or value. Default: table.")
  public OutputFormat format = OutputFormat.TABLE;

  /// Prints names with their values.
  public void print(CommandContext context, Map<String, @Nullable Object> values) {
    Table table = new Table("WHAT", "VALUE");
    values.forEach((name, value) -> table.row(name, String.valueOf(value)));
    format.print(context, table, values, values.values().stream().map(String::valueOf).toList());
  }
}
