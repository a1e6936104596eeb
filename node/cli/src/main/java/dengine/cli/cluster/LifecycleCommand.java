package dengine.cli.cluster;

import dengine.api.Admin;
import dengine.api.ClusterMember;
import dengine.api.ClusterUnavailableException;
import dengine.api.Leader;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
import dengine.cli.context.ClusterCommand;
import dengine.cli.context.CommandException;
import dengine.cli.context.Connector.AdminConnection;
import dengine.cli.context.ExitCode;
import dengine.cli.context.SignalHandling;
import dengine.cli.output.Json;
import dengine.cli.output.OutputFormat;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "lifecycle",
    description = {
      "Print the cluster's phase, role, term and leader, and then every change, until"
          + " interrupted.",
      "Without NODE, the command follows one node, and fails over to another when"
          + " that node stops responding or has no leader."
    })
public final class LifecycleCommand extends ClusterCommand {

  /// States that wait to be printed; beyond this the listeners wait.
  private static final int MAX_WAITING = 1024;

  private final BlockingQueue<StateOfNode> states = new ArrayBlockingQueue<>(MAX_WAITING);

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, json or value (the leader's id, 0 for none). Default: table.")
  OutputFormat output = OutputFormat.TABLE;

  @Option(names = "--all", description = "Follow all current members.")
  boolean all;

  @Option(
      names = "--ready",
      description =
          "Exit as soon as a node is serving, or with exit code 5 if none is within --timeout.")
  boolean ready;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Exit after this many lines.")
  long count;

  @Parameters(
      arity = "0..*",
      paramLabel = "NODE",
      description = "Ids of the nodes to follow. Default: any one node, see above.")
  List<Integer> nodes = new ArrayList<>();

  /// A state of a node.
  ///
  /// @param id the node's id: from its response or, before the first response, from the command
  ///     line; 0 if neither is known
  private record StateOfNode(int id, NodeState state) {
    StateOfNode {
      id = state.nodeId() == 0 ? id : state.nodeId();
    }
  }

  @Override
  public Integer call() {
    return SignalHandling.flushing(context, () -> cluster.withConnection(context, this::follow));
  }

  private int follow(AdminConnection connection) {
    List<Admin.Watching> watching = new ArrayList<>();
    try {
      lifecycles(connection)
          .forEach(
              (id, lifecycle) ->
                  watching.add(lifecycle.watch(now -> enqueue(new StateOfNode(id, now)))));
      return print();
    } finally {
      watching.forEach(Admin.Watching::close);
    }
  }

  /// The states to follow by node id; id 0 stands for any one node.
  private Map<Integer, Lifecycle> lifecycles(AdminConnection connection) {
    if (nodes.isEmpty() && !all) {
      return Map.of(0, connection.lifecycle());
    }
    List<ClusterMember> members = connection.admin().members();
    Set<Integer> wanted = new LinkedHashSet<>(nodes);
    if (all) {
      members.forEach(member -> wanted.add(member.id()));
    }
    Map<Integer, Lifecycle> lifecycles = new LinkedHashMap<>();
    wanted.forEach(id -> lifecycles.put(id, connection.lifecycleAt(address(members, id))));
    return lifecycles;
  }

  private static String address(List<ClusterMember> members, int id) {
    return members.stream()
        .filter(member -> member.id() == id)
        .map(ClusterMember::address)
        .filter(address -> !address.isEmpty())
        .findFirst()
        .orElseThrow(
            () ->
                CommandException.usage(
                    "node "
                        + id
                        + " is not a member with a known address; see 'dengine member list'"));
  }

  private void enqueue(StateOfNode now) {
    try {
      states.put(now);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the command has ended
    }
  }

  private int print() {
    long end = System.nanoTime() + cluster.timeout().toNanos();
    long printed = 0;
    while (true) {
      StateOfNode now = next(end);
      printed++;
      print(now);
      boolean isReady = ready && now.state().isServing();
      // Flushes the output. It fails when the reader of a pipe has ended, as in `| head`.
      if (context.out().checkError() || isReady || (count > 0 && printed >= count)) {
        return ExitCode.OK;
      }
    }
  }

  private StateOfNode next(long end) {
    try {
      if (!ready) {
        return states.take();
      }
      StateOfNode next = states.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      if (next != null) {
        return next;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClusterUnavailableException("interrupted", e);
    }
    throw new ClusterUnavailableException(
        (nodes.isEmpty() ? "no node" : "none of the nodes " + nodes)
            + " became ready within "
            + cluster.timeout().toMillis()
            + " ms");
  }

  private void print(StateOfNode next) {
    NodeState now = next.state();
    Instant time = Instant.now().truncatedTo(ChronoUnit.MILLIS);
    switch (output) {
      case TABLE -> context.out().println(time + "  " + line(next.id(), now));
      case JSON -> context.out().println(json(time, next.id(), now));
      case VALUE -> context.out().println(now.leader().map(Leader::id).orElse(0));
    }
  }

  private static String line(int id, NodeState now) {
    StringBuilder line = new StringBuilder();
    line.append(
        "%-12snode %s  %-11sterm %s  "
            .formatted(
                lower(now.phase()),
                id == 0 ? "?" : id,
                now.role().map(LifecycleCommand::lower).orElse("-"),
                isUnknown(now) ? "?" : now.term()));
    line.append(
        now.leader()
            .map(
                leader ->
                    "leader "
                        + leader.id()
                        + (leader.address().isEmpty() ? "" : " at " + leader.address()))
            .orElse("no leader"));
    now.firstCommit().ifPresent(first -> line.append("  first commit ").append(first));
    now.cause().ifPresent(why -> line.append("  (").append(why).append(')'));
    return line.toString();
  }

  private static String json(Instant time, int id, NodeState now) {
    return Json.of(
        Json.object(
            "time", time.toString(),
            "node", id == 0 ? null : id,
            "number", isUnknown(now) ? null : now.number(),
            "phase", lower(now.phase()),
            "role", now.role().map(LifecycleCommand::lower).orElse(null),
            "term", isUnknown(now) ? null : now.term(),
            "leader", now.leader().map(Leader::id).orElse(null),
            "leader_address", now.leader().map(Leader::address).orElse(null),
            "first_commit", orNull(now.firstCommit()),
            "cause", now.cause().orElse(null)));
  }

  /// Whether no node has responded yet, so that term and number mean nothing.
  private static boolean isUnknown(NodeState now) {
    return now.nodeId() == 0;
  }

  private static @Nullable Long orNull(OptionalLong value) {
    return value.isPresent() ? value.getAsLong() : null;
  }

  private static String lower(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }
}
