package dengine.cli.service;

import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.ServiceToolCalls;
import dengine.cli.output.FormatOptions;
import dengine.cli.output.Json;
import dengine.cli.output.OutputOption;
import dengine.cli.output.Table;
import dengine.proto.v1.ReadRowsRequest;
import dengine.proto.v1.RowPage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Prints rows of a table.
@Command(
    name = "rows",
    description = {
      "Show the rows of a table in the order of their keys.",
      "Exit code 1: there is no row with the KEY."
    })
final class RowsCommand extends ToolCommand {
  private static final int PAGE_ROWS = 1000;

  @Mixin OutputOption output = new OutputOption();

  @Parameters(index = "0", paramLabel = "SERVICE", description = "The service's name.")
  String service = "";

  @Parameters(index = "1", paramLabel = "TABLE", description = "The name of a table or a cell.")
  String table = "";

  @Parameters(
      index = "2",
      arity = "0..1",
      paramLabel = "KEY",
      description = "Show only this row. A record is JSON.")
  @Nullable String key;

  @Option(names = "--from", paramLabel = "KEY", description = "Start at this key.")
  @Nullable String from;

  @Option(names = "--limit", paramLabel = "N", description = "The most rows to show. Default: 100.")
  int limit = 100;

  @Override
  int run(ServiceToolCalls tools) {
    if (limit < 1 || (key != null && from != null)) {
      throw CommandException.usage(
          limit < 1
              ? "--limit " + limit + ": permitted: 1 or more"
              : "use a KEY or --from, not both");
    }
    ReadRowsRequest.Builder request =
        ReadRowsRequest.newBuilder().setService(service).setTable(table);
    Optional.ofNullable(key).ifPresent(request::setKey);
    Optional.ofNullable(from).ifPresent(request::setFromKey);
    List<RowPage.Row> rows = new ArrayList<>();
    boolean more = read(tools, request, limit, rows::addAll);
    Table shown = new Table("KEY", "ROW").within(FormatOptions.width(context), "KEY", "ROW");
    rows.forEach(row -> shown.row(text(row.getKey()), text(row.getValue())));
    output.format.print(
        context,
        shown,
        rows.stream()
            .map(
                row ->
                    Json.object(
                        "key", new Json.Raw(row.getKey()), "value", new Json.Raw(row.getValue())))
            .toList(),
        rows.stream().map(row -> text(row.getValue())).toList());
    if (more) {
      context.report("there are more rows; use --from or --limit, or `service export`");
    }
    return key != null && rows.isEmpty() ? ExitCode.NEGATIVE : ExitCode.OK;
  }

  /// Returns whether more rows follow.
  static boolean read(
      ServiceToolCalls tools,
      ReadRowsRequest.Builder request,
      long limit,
      Consumer<List<RowPage.Row>> sink) {
    for (long left = limit; left > 0; ) {
      request.setLimit((int) Math.min(left, PAGE_ROWS));
      RowPage page = tools.read(node -> node.readRows(request.build()));
      sink.accept(page.getRowsList());
      if (!page.hasNext()) {
        return false;
      }
      left -= page.getRowsCount();
      request.setFrom(page.getNext());
    }
    return true;
  }
}
