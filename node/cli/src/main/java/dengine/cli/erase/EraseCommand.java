package dengine.cli.erase;

import dengine.api.Admin;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.TimeWithUnit;
import dengine.cli.erase.ClusterErasure.Finding;
import dengine.cli.erase.ClusterErasure.Kind;
import dengine.cli.output.Json;
import dengine.cli.output.OutputOption;
import dengine.cli.output.Table;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Scanner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "erase",
    description = {
      "Remove deleted and overwritten data from the files of all members.",
      "This also drops the key history, old results and consumed events. Current keys and rows"
          + " are not changed. The members need monitoring.data_tools. --timeout applies to"
          + " reaching a member, and not to the work.",
      "Exit code 1: something remains, and the output says what. The command can be repeated."
    })
public final class EraseCommand extends ClusterCommand {
  @Mixin OutputOption output = new OutputOption();

  @Option(names = "--accept-data-loss", description = "Do not ask for confirmation.")
  boolean confirmed;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      description =
          "How long to wait for each obstacle, such as an open export or a member that is behind."
              + " Default: 30s.")
  String wait = "30s";

  @Option(
      names = "--accept-copies",
      description = "Exit with code 0 if only scheduled backups, archives and audit logs remain.")
  boolean acceptsCopies;

  @Override
  public Integer call() {
    Duration patience = TimeWithUnit.parse("--wait", wait);
    if (patience.toMillis() < 1 || patience.compareTo(Duration.ofDays(1)) > 0) {
      throw CommandException.usage("--wait " + wait + ": permitted: 1ms to 1d");
    }
    var members =
        new MemberCalls(
            cluster.connector(context),
            cluster.endpoints(context).endpoints(),
            () -> cluster.withAdmin(context, Admin::members),
            cluster.timeout());
    if (!confirmed) {
      confirm(members.find().size());
    }
    List<Finding> findings = new ClusterErasure(members, patience, context::report).run();
    boolean remains = findings.stream().anyMatch(it -> it.kind() == Kind.REMAINS);
    boolean copies = !acceptsCopies && findings.stream().anyMatch(it -> it.kind() == Kind.COPY);
    print(findings, !remains && !copies);
    if (remains) {
      context.report("erasing is incomplete; deal with what remains, and run the command again");
    } else if (copies) {
      context.report("the members' data is erased, but copies remain; see --accept-copies");
    }
    return remains || copies ? ExitCode.NEGATIVE : ExitCode.OK;
  }

  private void confirm(int members) {
    context
        .err()
        .printf(
            "This permanently drops the key history, old results and consumed events of the"
                + " cluster at %s, members: %s.%nType 'erase' to continue: ",
            cluster.endpoints(context), members);
    context.err().flush();
    Scanner input = new Scanner(context.in(), StandardCharsets.UTF_8);
    if (!input.hasNextLine() || !input.nextLine().strip().equals("erase")) {
      context.err().println();
      throw CommandException.usage(
          "not confirmed, so nothing was erased; scripts need --accept-data-loss");
    }
  }

  private void print(List<Finding> findings, boolean isComplete) {
    Table table = new Table("WHERE", "RESULT", "DETAIL");
    List<Object> json = new ArrayList<>();
    for (Finding finding : findings) {
      String result = finding.kind().name().toLowerCase(Locale.ROOT);
      table.row(finding.where(), result, finding.detail());
      json.add(Json.object("where", finding.where(), "result", result, "detail", finding.detail()));
    }
    output.format.print(
        context,
        table,
        Json.object("complete", isComplete, "findings", json),
        List.of(isComplete ? "complete" : "incomplete"));
  }
}
