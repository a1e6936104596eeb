package dengine.cli.output;

import dengine.cli.context.CommandContext;
import java.util.List;

/// The format of results.
public enum OutputFormat {
  /// A table for people.
  TABLE,
  /// One JSON value for programs.
  JSON,
  /// The bare value for shell scripts.
  VALUE;

  /// Prints a result in this format.
  ///
  /// @param json what [Json#of] takes
  /// @param values the bare values, one per line
  public void print(CommandContext context, Table table, Object json, List<?> values) {
    switch (this) {
      case TABLE -> context.out().print(table);
      case JSON -> context.out().println(Json.of(json));
      case VALUE -> values.forEach(context.out()::println);
    }
  }
}
