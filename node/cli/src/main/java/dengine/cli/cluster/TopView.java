package dengine.cli.cluster;

import dengine.cli.context.NodeReport;
import dengine.cli.output.Table;
import dengine.grpc.admin.ReplicaSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// One update of `top`: the current status of a cluster, and its rates since the previous update.
///
/// @param now the current status
/// @param before the status at the previous update, if there was one
/// @param elapsed the time between the two
record TopView(ClusterStatus now, Optional<ClusterStatus> before, Duration elapsed) {

  private static final String UNKNOWN = "?";
  private static final double NANOS_PER_SECOND = 1e9;

  /// The update as text.
  ///
  /// @param width longest line, as far as cells can be shortened
  String text(int width) {
    String alarms =
        now.replicas().alarming().stream()
            .map(member -> "\n" + ReplicaSummary.alarm(member))
            .collect(Collectors.joining());
    return head() + alarms + "\n\n" + table().within(width, "ADDRESS", "ROLE");
  }

  private String head() {
    List<String> parts = new ArrayList<>();
    now.leader()
        .ifPresentOrElse(
            leader -> {
              parts.add("cluster " + Long.toHexString(leader.clusterId()));
              parts.add("leader " + leader.id());
              parts.add("term " + leader.term());
              parts.add(now.reachable().count() + " of " + now.reports().size() + " responding");
              parts.add(rate(commitsPerSecond(leader)) + " commits/s");
              parts.add(rate(requestsPerSecond()) + " requests/s");
            },
            () ->
                parts.add(
                    now.unreachableLeader().orElseGet(() -> "no leader: " + now.whyNoLeader())));
    return String.join("  ", parts);
  }

  private Table table() {
    Table table =
        new Table(
            "NODE",
            "ADDRESS",
            "ROLE",
            "TERM",
            "COMMIT",
            "REQUESTS/S",
            "UNAPPLIED",
            "LAG",
            "LOG",
            "SNAPSHOT",
            "CALLS",
            "WATCHES",
            "HEARD",
            "FULL");
    for (NodeReport report : now.reports()) {
      switch (report) {
        case NodeReport.Reachable node -> row(table, node);
        case NodeReport.Unreachable node -> row(table, node);
      }
    }
    return table;
  }

  private void row(Table table, NodeReport.Reachable node) {
    Optional<NodeReport.Details> details = node.details();
    table.row(
        node.id(),
        node.address(),
        node.roleOrStanding(),
        node.term(),
        node.commitIndex(),
        rate(requestsPerSecond(node)),
        unapplied(node),
        now.lag(node.id()),
        logEntries(node).map(String::valueOf).orElse(UNKNOWN),
        details.map(TopView::snapshot).orElse(UNKNOWN),
        details.map(known -> String.valueOf(known.calls())).orElse(UNKNOWN),
        details.map(known -> String.valueOf(known.watches())).orElse(UNKNOWN),
        now.heard(node.id()),
        details.map(NodeReport.Details::full).orElse(UNKNOWN));
  }

  private void row(Table table, NodeReport.Unreachable node) {
    Optional<Integer> id = Optional.ofNullable(now.ids().get(node.address()));
    table.row(
        id.map(String::valueOf).orElse(UNKNOWN),
        node.address(),
        "unreachable (" + node.reason() + ")",
        "-",
        "-",
        "-",
        "-",
        id.map(now::lag).orElse(UNKNOWN),
        "-",
        "-",
        "-",
        "-",
        id.map(now::heard).orElse(UNKNOWN),
        "-");
  }

  private static String snapshot(NodeReport.Details details) {
    return details.snapshot().map(snapshotInfo -> age(snapshotInfo.age())).orElse("none");
  }

  /// An age in its two largest units, such as `1h2m`.
  private static String age(Duration age) {
    if (age.toDays() > 0) {
      return age.toDays() + "d" + age.toHoursPart() + "h";
    }
    if (age.toHours() > 0) {
      return age.toHours() + "h" + age.toMinutesPart() + "m";
    }
    return age.toMinutes() > 0
        ? age.toMinutes() + "m" + age.toSecondsPart() + "s"
        : age.toSeconds() + "s";
  }

  private static Optional<Long> logEntries(NodeReport.Reachable node) {
    return node.details().map(known -> Math.max(0, node.lastIndex() - known.firstIndex() + 1));
  }

  private static long unapplied(NodeReport.Reachable node) {
    return Math.max(0, node.commitIndex() - node.appliedIndex());
  }

  private Optional<Double> commitsPerSecond(NodeReport.Reachable node) {
    return perSecond(node, NodeReport.Reachable::commitIndex);
  }

  private Optional<Double> requestsPerSecond(NodeReport.Reachable node) {
    return node.details().isEmpty()
        ? Optional.empty()
        : perSecond(node, n -> n.details().map(NodeReport.Details::requests).orElse(0L));
  }

  /// The sum over all nodes that report requests.
  private Optional<Double> requestsPerSecond() {
    return now.reachable().flatMap(node -> requestsPerSecond(node).stream()).reduce(Double::sum);
  }

  private Optional<Double> perSecond(
      NodeReport.Reachable node, ToLongFunction<NodeReport.Reachable> total) {
    Optional<NodeReport.Reachable> earlier =
        before.flatMap(view -> view.reachable().filter(one -> one.id() == node.id()).findFirst());
    if (earlier.isEmpty() || elapsed.isZero()) {
      return Optional.empty();
    }
    long more = total.applyAsLong(node) - total.applyAsLong(earlier.get());
    // The counters of a restarted node begin at 0 again.
    return more < 0 ? Optional.empty() : Optional.of(more * NANOS_PER_SECOND / elapsed.toNanos());
  }

  private static String rate(Optional<Double> perSecond) {
    return perSecond.map(Math::round).map(String::valueOf).orElse("-");
  }

  /// The update as JSON.
  Map<String, @Nullable Object> json() {
    Map<String, @Nullable Object> object = now.json();
    object.put("commits_per_second", rounded(now.leader().flatMap(this::commitsPerSecond)));
    object.put("requests_per_second", rounded(requestsPerSecond()));
    object.put("nodes", now.reports().stream().map(this::json).toList());
    return object;
  }

  private Map<String, @Nullable Object> json(NodeReport report) {
    Map<String, @Nullable Object> object = now.json(report);
    if (report instanceof NodeReport.Reachable node) {
      object.put("requests_per_second", rounded(requestsPerSecond(node)));
      object.put("log_entries", logEntries(node).orElse(null));
      node.details().ifPresent(known -> describe(known, object));
    }
    return object;
  }

  private static void describe(NodeReport.Details details, Map<String, @Nullable Object> object) {
    object.put("calls", details.calls());
    object.put("watches", details.watches());
    if (details.snapshot().isPresent()) {
      NodeReport.SnapshotInfo snapshot = details.snapshot().get();
      object.put("snapshot_index", snapshot.index());
      object.put("snapshot_bytes", snapshot.bytes());
      object.put("snapshot_age_ms", snapshot.age().toMillis());
    }
  }

  private static @Nullable Long rounded(Optional<Double> rate) {
    return rate.map(Math::round).orElse(null);
  }
}
