package dengine.cli.cluster;

import dengine.api.Admin;
import dengine.api.ClusterMember;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.Connector;
import dengine.cli.context.ExitCode;
import dengine.cli.context.NodeReport;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import dengine.cli.output.Table;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "transfer",
    description = {
      "Transfer leadership to another voter.",
      "Prints the new leader. Exit code 1: there is no leader yet."
    })
public final class TransferCommand extends ClusterCommand {

  private static final Duration PAUSE = Duration.ofMillis(50);

  /// A running node responds in milliseconds. Waiting longer for a dead one would use up the
  /// timeout. The wait doubles with each poll, in case it is the leader that is slow.
  private static final Duration FIRST_POLL = Duration.ofSeconds(1);

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json or value (the leader's id). Default: table.")
  OutputFormat output = OutputFormat.TABLE;

  @Parameters(
      arity = "0..1",
      paramLabel = "NODE",
      description = "The voter's id. Default: the healthy voter with the highest priority.")
  int to;

  @Override
  public Integer call() {
    ConnectionOptions.Endpoints endpoints = cluster.endpoints(context);
    return cluster.withAdmin(
        context,
        admin -> {
          long end = System.nanoTime() + cluster.timeout().toNanos();
          boolean transferred = transfer(admin);
          ClusterStatus status = awaitLeader(admin, endpoints, end);
          Optional<NodeReport.Reachable> leader = status.leader();
          if (!transferred) {
            context.report("node " + to + " is already the leader");
          }
          if (leader.isEmpty()) {
            printNoLeader(transferred, status);
            return ExitCode.NEGATIVE;
          }
          print(leader.get());
          return ExitCode.OK;
        });
  }

  /// @return false if the node is already the leader
  private boolean transfer(Admin admin) {
    try {
      admin.transferLeadership(to);
      return true;
    } catch (InvalidRequestException rejection) {
      // Checked after the rejection, because the result of an earlier query could be stale by now.
      if (to != 0 && admin.listMembers().leader() == to) {
        return false;
      }
      throw rejection;
    }
  }

  /// Polls the nodes until one of them reports that it leads, or the time is up.
  private ClusterStatus awaitLeader(Admin admin, ConnectionOptions.Endpoints endpoints, long end) {
    ClusterStatus status = ClusterStatus.of(List.of(), Map.of());
    Connector connector = cluster.connector(context);
    Duration poll = FIRST_POLL;
    while (status.leader().isEmpty() && System.nanoTime() - end < 0) {
      Map<String, Integer> ids = memberIds(admin.withDeadline(left(end, poll)));
      Set<String> addresses = new LinkedHashSet<>(ids.keySet());
      addresses.addAll(endpoints.endpoints());
      ClusterStatus polled =
          ClusterStatus.of(connector.status(List.copyOf(addresses), left(end, poll)), ids);
      poll = left(end, poll).multipliedBy(2);
      // The last polls have too little time, so their timeouts must not replace a known reason.
      boolean isComplete = !ids.isEmpty() && !polled.isAnySilent();
      if (isComplete || polled.leader().isPresent() || status.unreachableLeader().isEmpty()) {
        status = polled;
      }
      if (status.leader().isEmpty() && !pause()) {
        break;
      }
    }
    return status;
  }

  /// The ids of the members by address.
  private static Map<String, Integer> memberIds(Admin admin) {
    Map<String, Integer> ids = new LinkedHashMap<>();
    try {
      for (ClusterMember member : admin.members()) {
        if (!member.address().isEmpty()) {
          ids.put(member.address(), member.id());
        }
      }
    } catch (DEngineException e) {
      // The members are unknown: use the given addresses only.
    }
    return ids;
  }

  private static Duration left(long end, Duration poll) {
    long nanos = Math.max(TimeUnit.MILLISECONDS.toNanos(1), end - System.nanoTime());
    return Duration.ofNanos(Math.min(nanos, poll.toNanos()));
  }

  private static boolean pause() {
    try {
      Thread.sleep(PAUSE);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void print(NodeReport.Reachable leader) {
    output.print(
        context,
        new Table("LEADER", "ADDRESS", "TERM").row(leader.id(), leader.address(), leader.term()),
        Json.object("leader", leader.id(), "address", leader.address(), "term", leader.term()),
        List.of(leader.id()));
  }

  /// Prints no leader to standard output, so that a script cannot mistake anything for one.
  private void printNoLeader(boolean transferred, ClusterStatus status) {
    if (output == OutputFormat.JSON) {
      context.out().println(Json.of(Json.object("leader", null)));
    }
    Optional<String> unreachable = status.unreachableLeader();
    if (unreachable.isPresent()) {
      context.report((transferred ? "leadership was transferred; " : "") + unreachable.get());
    } else {
      context.report(
          (transferred ? "leadership was transferred, but " : "")
              + "no node reports being the leader yet: see 'dengine status'");
    }
  }
}
