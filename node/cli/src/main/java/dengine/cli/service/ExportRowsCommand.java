package dengine.cli.service;

import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.ServiceToolCalls;
import dengine.proto.v1.ExportRowsRequest;
import dengine.proto.v1.ReadRowsRequest;
import dengine.proto.v1.ServiceInfo;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/// Prints all rows of a service.
@Command(
    name = "export",
    description = {
      "Print all rows of a service at one revision, as one line of JSON each.",
      "An export has no timers or events. For a backup, use `snapshot save`."
    })
final class ExportRowsCommand extends ToolCommand {
  @Mixin BackupOption backup = new BackupOption();

  @Parameters(index = "0", paramLabel = "SERVICE", description = "The service's name.")
  String service = "";

  @Parameters(index = "1..*", paramLabel = "TABLE", description = "Default: all that you may read.")
  List<String> tables = new ArrayList<>();

  @Override
  int run(ServiceToolCalls tools) {
    var request = ExportRowsRequest.newBuilder().setService(service).addAllTables(tables).build();
    ExportLines lines = new ExportLines(context);
    try {
      if (backup.isGiven()) {
        backup.read(context, services -> services.export(request, lines::accept));
      } else if (!tools.stream(node -> node.exportRows(request), lines::accept)) {
        exportInPages(tools, lines);
      }
    } catch (RuntimeException failure) {
      if (lines.hasBegun()) {
        lines.breakOff();
      }
      throw failure;
    }
    lines.finish();
    return ExitCode.OK;
  }

  private void exportInPages(ServiceToolCalls tools, ExportLines lines) {
    ServiceInfo info = find(list(tools), service);
    if (!info.getHasTables()) {
      throw new CommandException(ExitCode.REJECTED, "a service with plain fields has no rows");
    }
    context.report(
        "warning: with release 0.5.0, rows that change meanwhile may be from different moments, and"
            + " tables that are removed or that you may not read are left out. Use --backup"
            + " for a complete and consistent export");
    List<String> all = info.getTablesList().stream().map(ServiceInfo.Table::getName).toList();
    for (String table : tables.isEmpty() ? all : tables) {
      var request = ReadRowsRequest.newBuilder().setService(service).setTable(table);
      var _ = RowsCommand.read(tools, request, Long.MAX_VALUE, page -> lines.print(table, page));
    }
  }
}
