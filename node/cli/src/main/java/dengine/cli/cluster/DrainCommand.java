package dengine.cli.cluster;

import dengine.api.Admin;
import dengine.api.ClusterMember;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drain",
    description = {
      "Take a node out of service for maintenance, or return it to service.",
      "A drained node transfers leadership to another node and reports that it is not"
          + " ready. It keeps its vote and its data, and still serves requests. A restart"
          + " ends the drain, unless you add --persist."
    })
public final class DrainCommand extends ClusterCommand {

  @Parameters(paramLabel = "NODE", description = "The node's id.")
  int node;

  @Option(names = "--end", description = "Return the node to service.")
  boolean end;

  @Option(names = "--persist", description = "Keep the node drained across restarts, until --end.")
  boolean persist;

  @Override
  public Integer call() {
    List<ClusterMember> members = cluster.withAdmin(context, Admin::members);
    ClusterMember wanted =
        members.stream()
            .filter(member -> member.id() == node)
            .findFirst()
            .orElseThrow(() -> CommandException.usage(notAMember(members)));
    cluster.connector(context).drain(wanted.address(), !end, persist && !end, cluster.timeout());
    context.out().println("node " + node + (end ? " is back in service" : " is out of service"));
    if (!end) {
      context.report(
          persist
              ? "the drain survives restarts; end it with --end"
              : "add --persist if the drain should survive a restart");
    }
    return ExitCode.OK;
  }

  private String notAMember(List<ClusterMember> members) {
    return "node "
        + node
        + " is not a member of the cluster; the members are "
        + members.stream().map(m -> String.valueOf(m.id())).collect(Collectors.joining(", "));
  }
}
