package dengine.cli.recipes;

import dengine.api.Bytes;
import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import dengine.cli.output.Encoding;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.cli.output.Table;
import dengine.recipes.Contender;
import dengine.recipes.ProcessId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--list` of `lock` and `elect`.
final class ListOptions {
  @Option(
      names = "--list",
      description =
          "List holders and waiters with their host and process id. Without NAME, list"
              + " them for all names.")
  boolean requested;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "With --list: table, json or value (the keys). Default: table.")
  @Nullable OutputFormat format;

  /// Checks the arguments of a command that does not list, and returns the name.
  String requireName(@Nullable String name) {
    if (format != null) {
      throw CommandException.usage("--output needs --list");
    }
    if (name == null) {
      throw CommandException.usage("NAME is missing; --list shows the names in use");
    }
    return name;
  }

  /// @param root see [Contender#list]
  int print(CommandContext context, ConnectionOptions cluster, String root, @Nullable String name) {
    List<Contender> all =
        cluster.withClient(
            context,
            client ->
                name == null ? Contender.list(client, root) : Contender.list(client, root, name));
    String first = root.equals(Contender.LOCKS) ? "holder" : "leader";
    Table table = new Table("NAME", "STATE", "HOST", "PID", "TOKEN", "VALUE");
    for (Contender one : all) {
      table.row(
          Encoding.UTF8.cell(Bytes.of(one.name())),
          one.holds() ? first : "waiter " + one.position(),
          one.process().map(ProcessId::host).orElse("-"),
          one.process().map(process -> String.valueOf(process.pid())).orElse("-"),
          one.entry().createRevision(),
          Encoding.UTF8.cell(one.entry().value()));
    }
    Objects.requireNonNullElse(format, OutputFormat.TABLE)
        .print(
            context,
            table,
            all.stream().map(ListOptions::json).toList(),
            all.stream().map(one -> Encoding.UTF8.cell(one.entry().key())).toList());
    return ExitCode.OK;
  }

  private static Map<String, @Nullable Object> json(Contender one) {
    return Json.object(
        "name", one.name(),
        "position", one.position(),
        "host", one.process().map(ProcessId::host).orElse(null),
        "pid", one.process().map(ProcessId::pid).orElse(null),
        "fencing_token", one.entry().createRevision(),
        "key", one.entry().key().text(),
        "value", one.entry().text());
  }
}
