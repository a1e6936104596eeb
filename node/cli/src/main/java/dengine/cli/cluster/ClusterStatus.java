package dengine.cli.cluster;

import dengine.cli.context.CommandException;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ExitCode;
import dengine.cli.context.NodeReport;
import dengine.cli.output.Json;
import dengine.cli.output.Table;
import dengine.engine.FaultTolerance;
import dengine.engine.ReplicaStatus;
import dengine.engine.identity.Rejection;
import dengine.engine.loop.AwaitedMembers;
import dengine.engine.spi.Placement;
import dengine.grpc.admin.BackupSummary;
import dengine.grpc.admin.ReplicaSummary;
import dengine.grpc.peer.MachineKind;
import dengine.kv.access.CallerAware;
import dengine.proto.v1.ArchiveStatus;
import dengine.proto.v1.ServiceStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The status of a cluster, combined from the reports of its nodes: which one is the leader, and
/// how far behind the others are.
///
/// @param leader the node that claims leadership in the highest term
/// @param reports one per node
/// @param ids node ids by address, if any member knows them
record ClusterStatus(
    Optional<NodeReport.Reachable> leader, List<NodeReport> reports, Map<String, Integer> ids) {

  static ClusterStatus of(List<NodeReport> reports, Map<String, Integer> ids) {
    List<NodeReport.Reachable> reachable = new ArrayList<>();
    List<NodeReport> distinct = new ArrayList<>();
    for (NodeReport report : reports) {
      switch (report) {
        case NodeReport.Reachable node -> {
          // One node can have two addresses, such as a name and a number. Keep its first report.
          if (reachable.stream().noneMatch(other -> other.id() == node.id())) {
            reachable.add(node);
            distinct.add(node);
          }
        }
        case NodeReport.Unreachable node -> distinct.add(node);
      }
    }
    // A node may be unreachable from here at its known address, but have responded at another.
    distinct.removeIf(
        report ->
            report instanceof NodeReport.Unreachable node
                && reachable.stream()
                    .anyMatch(a -> Objects.equals(a.id(), ids.get(node.address()))));
    // Two nodes may claim to lead for a moment: the one with the lower term has been replaced.
    Optional<NodeReport.Reachable> leader =
        reachable.stream()
            .filter(NodeReport.Reachable::leads)
            .max(Comparator.comparingLong(NodeReport.Reachable::term));
    return new ClusterStatus(leader, distinct, ids);
  }

  /// The nodes that have responded.
  Stream<NodeReport.Reachable> reachable() {
    return only(NodeReport.Reachable.class);
  }

  private <T extends NodeReport> Stream<T> only(Class<T> kind) {
    return reports.stream().filter(kind::isInstance).map(kind::cast);
  }

  /// The node whose view of the cluster is the most recent: the leader, or else the one with the
  /// highest commit index.
  Optional<NodeReport.Reachable> bestInformed() {
    return leader.or(
        () -> reachable().max(Comparator.comparingLong(NodeReport.Reachable::commitIndex)));
  }

  /// The name of the application's state machine; empty for the key-value store.
  Optional<String> stateMachine() {
    return bestInformed().flatMap(ClusterStatus::stateMachine);
  }

  private static Optional<String> stateMachine(NodeReport.Reachable node) {
    return node.details().map(NodeReport.Details::stateMachine).filter(name -> !name.isEmpty());
  }

  /// Whether a node is there but silent, for instance because it pauses: it may lead.
  boolean isAnySilent() {
    return only(NodeReport.Unreachable.class).anyMatch(NodeReport.Unreachable::isSilent);
  }

  /// The node that would respond if the command connected in another way; empty if any node has
  /// responded.
  Optional<NodeReport.Unreachable> rejection() {
    if (reachable().findAny().isPresent()) {
      return Optional.empty();
    }
    return only(NodeReport.Unreachable.class).filter(node -> !node.remedy().isEmpty()).findFirst();
  }

  /// Checks that the cluster has a leader.
  ///
  /// @throws CommandException if there is none, or the nodes do not tell; the message says why, as
  ///     far as that is known
  void requireLeader(ConnectionOptions.Endpoints endpoints) {
    if (rejection().isPresent()) {
      throw new CommandException(ExitCode.REJECTED, whyNoLeader());
    }
    // Such a node leads a cluster of its own, even if old members with another leader are running.
    if (warnings().stream().anyMatch(AwaitedMembers::isReason)) {
      throw new CommandException(
          ExitCode.UNAVAILABLE,
          "the restore is not finished: exactly one node keeps its data directory, and all other"
              + " members must run with empty ones");
    }
    if (leader.isEmpty()) {
      throw new CommandException(
          ExitCode.UNAVAILABLE,
          unreachableLeader()
              .orElseGet(() -> "no leader among the nodes at " + endpoints + ": " + whyNoLeader()));
    }
  }

  /// Names the leader that a member follows but this client cannot reach, with the reason. Only the
  /// highest term counts, because the leader of an earlier one may have been replaced.
  Optional<String> unreachableLeader() {
    return reachable()
        .filter(node -> node.standing() == NodeReport.Standing.MEMBER)
        .max(
            Comparator.comparingLong(NodeReport.Reachable::term)
                .thenComparing(node -> node.leaderId() != 0))
        .filter(node -> node.leaderId() != 0)
        .filter(node -> reachable().noneMatch(other -> other.id() == node.leaderId()))
        .map(
            node ->
                "node %d reports that node %d is the leader, but this client %s"
                    .formatted(node.id(), node.leaderId(), whyUnreachable(node.leaderId())));
  }

  private String whyUnreachable(int id) {
    return only(NodeReport.Unreachable.class)
        .filter(node -> ids.getOrDefault(node.address(), 0) == id)
        .findFirst()
        .map(
            node ->
                "cannot reach it at %s (%s)".formatted(node.address(), node.reason())
                    + (node.remedy().isEmpty() ? "" : ": " + node.remedy()))
        .orElse("does not know its address");
  }

  /// Why there is no leader, as far as that is known: how many nodes responded, and what they wait
  /// for.
  String whyNoLeader() {
    Optional<NodeReport.Unreachable> rejection = rejection();
    if (rejection.isPresent()) {
      NodeReport.Unreachable node = rejection.get();
      return node.address() + ": " + node.reason() + ": " + node.remedy();
    }
    long reachable = reachable().count();
    String count = reachable + " of " + reports.size() + " responding; ";
    if (reachable == 0
        && only(NodeReport.Unreachable.class)
            .anyMatch(node -> node.reason().equals(NodeReport.Unreachable.STARTING))) {
      return count + CallerAware.STARTING;
    }
    // If one node is a member, the cluster exists. Another one that waits for a cluster is then
    // misconfigured, which does not explain why there is no leader.
    if (reachable > 0 && !has(NodeReport.Standing.MEMBER)) {
      if (has(NodeReport.Standing.FOUNDING)) {
        return count + "the cluster starts when all its members are running";
      }
      return count
          + (has(NodeReport.Standing.REMOVED)
              ? "none of them is still a member: connect to a current member of the cluster"
              : "none of them belongs to a cluster yet");
    }
    return count + "a leader needs a majority of the voters";
  }

  private boolean has(NodeReport.Standing standing) {
    return reachable().anyMatch(node -> node.standing() == standing);
  }

  /// Versions and replica states. Removed nodes are left out, because their views are stale.
  ReplicaSummary replicas() {
    Map<Integer, ReplicaStatus> views = new TreeMap<>();
    reachable()
        .filter(node -> node.standing() != NodeReport.Standing.REMOVED)
        .forEach(node -> view(node).ifPresent(view -> views.put(node.id(), view)));
    return new ReplicaSummary(views);
  }

  private static Optional<ReplicaStatus> view(NodeReport.Reachable node) {
    return node.details().flatMap(NodeReport.Details::replicas);
  }

  private static String release(ReplicaSummary replicas, int id) {
    String release = replicas.member(id).release();
    return release.isEmpty() ? "?" : release;
  }

  Table table() {
    ReplicaSummary replicas = replicas();
    List<String> columns =
        new ArrayList<>(
            List.of(
                "NODE", "ADDRESS", "ROLE", "TERM", "LAST", "COMMIT", "APPLIED", "LAG", "HEARD",
                "FULL", "RELEASE", "STATE"));
    if (replicas.hasPlacements()) {
      columns.addAll(List.of("PRIORITY", "ZONE"));
    }
    Table table = new Table(columns.toArray(String[]::new));
    for (NodeReport report : reports) {
      List<Object> cells = new ArrayList<>(cells(report, replicas));
      if (replicas.hasPlacements()) {
        Optional<Placement> placement =
            replicas.placement(
                report instanceof NodeReport.Reachable node
                    ? node.id()
                    : ids.getOrDefault(report.address(), 0));
        cells.add(placement.map(it -> String.valueOf(it.priority())).orElse("?"));
        cells.add(placement.map(it -> it.zone().isEmpty() ? "-" : it.zone()).orElse("?"));
      }
      table.row(cells.toArray());
    }
    return table;
  }

  private List<Object> cells(NodeReport report, ReplicaSummary replicas) {
    return switch (report) {
      case NodeReport.Reachable node ->
          List.of(
              node.id(),
              node.address(),
              node.roleOrStanding(),
              node.term(),
              node.lastIndex(),
              node.commitIndex(),
              node.appliedIndex(),
              lag(node.id()),
              heard(node.id()),
              node.details().map(NodeReport.Details::full).orElse("?"),
              release(replicas, node.id()),
              replicas.state(node.id()));
      case NodeReport.Unreachable node -> {
        Optional<Integer> id = Optional.ofNullable(ids.get(node.address()));
        yield List.of(
            id.map(String::valueOf).orElse("?"),
            node.address(),
            "unreachable (" + node.reason() + ")",
            "-",
            "-",
            "-",
            "-",
            id.map(this::lag).orElse("?"),
            id.map(this::heard).orElse("?"),
            "-",
            id.map(known -> release(replicas, known)).orElse("?"),
            id.map(replicas::state).orElse("?"));
      }
    };
  }

  /// The stored services. If the best informed node reports none, another one stands in.
  List<ServiceStatus> services() {
    return Stream.concat(
            bestInformed().stream(),
            reachable().filter(node -> node.standing() == NodeReport.Standing.MEMBER))
        .flatMap(node -> node.details().stream())
        .map(NodeReport.Details::services)
        .filter(services -> !services.isEmpty())
        .findFirst()
        .orElse(List.of());
  }

  /// The last backup and the archive of each node that has a schedule.
  List<String> backupLines() {
    return reachable()
        .flatMap(
            node ->
                backup(node).map(BackupSummary::lines).orElse(List.of()).stream()
                    .map(line -> "Node " + node.id() + ": " + line))
        .toList();
  }

  private static Optional<BackupSummary> backup(NodeReport.Reachable node) {
    return node.details().flatMap(NodeReport.Details::backup).filter(BackupSummary::isScheduled);
  }

  private static Map<String, @Nullable Object> backupJson(BackupSummary backup) {
    return Json.object(
        "interval_ms", backup.interval().toMillis(),
        "last_file", backup.lastFile().orElse(null),
        "age_ms", backup.lastFile().map(_ -> backup.age().toMillis()).orElse(null),
        "oldest_moment", backup.oldest().map(Instant::toString).orElse(null),
        "problem", backup.problem().orElse(null),
        "archive",
            backup.archive().map(it -> archiveJson(it, backup.unbrokenSince())).orElse(null));
  }

  private static Map<String, @Nullable Object> archiveJson(
      ArchiveStatus archive, Optional<Instant> unbrokenSince) {
    return Json.object(
        "directory", archive.getDirectory(),
        "continues_backup", archive.getContinuesBackup(),
        "age_ms", archive.getAgeMs(),
        "unbroken_since", unbrokenSince.map(Instant::toString).orElse(null),
        "gaps", archive.getGaps(),
        "backup_missing", archive.getBackupMissing(),
        "failure", archive.getFailure().isEmpty() ? null : archive.getFailure());
  }

  /// What operators should change, with the node that says so.
  List<String> warnings() {
    List<String> warnings = new ArrayList<>(replicas().zoneWarnings());
    for (NodeReport.Reachable node : reachable().toList()) {
      node.details().stream()
          .flatMap(known -> known.allWarnings().stream())
          .forEach(warning -> warnings.add("node " + node.id() + ": " + warning));
      if (!stateMachine(node).equals(stateMachine())) {
        warnings.add(
            "node "
                + node.id()
                + " runs "
                + MachineKind.describe(stateMachine(node).orElse(""))
                + ", so it cannot form a cluster with nodes that run "
                + MachineKind.describe(stateMachine().orElse("")));
      }
    }
    return warnings;
  }

  /// A warning if the members that take backups may be among those that do not respond.
  Optional<String> unconfirmedBackups() {
    List<Integer> silent =
        only(NodeReport.Unreachable.class)
            .flatMap(node -> Stream.ofNullable(ids.get(node.address())))
            .toList();
    return backupLines().isEmpty() ? BackupSummary.unconfirmed(silent) : Optional.empty();
  }

  Map<String, @Nullable Object> json() {
    ReplicaSummary replicas = replicas();
    Map<String, @Nullable Object> object =
        Json.object(
            "leader",
            leader.map(NodeReport.Reachable::id).orElse(null),
            "term",
            leader.map(NodeReport.Reachable::term).orElse(null),
            "nodes",
            reports.stream().map(this::json).toList());
    object.put("cluster_version", replicas.version().map(String::valueOf).orElse(null));
    object.put("supported_version", replicas.supported().map(String::valueOf).orElse(null));
    object.put("upgrade", replicas.upgrade().name().toLowerCase(Locale.ROOT));
    object.put(
        "tolerated_failures", replicas.tolerance().map(FaultTolerance::failures).orElse(null));
    object.put(
        "critical_zones", replicas.tolerance().map(FaultTolerance::criticalZones).orElse(null));
    if (!services().isEmpty()) {
      object.put("services", services().stream().map(ServiceLines::json).toList());
    }
    object.put("agreed_index", replicas.agreedIndex());
    object.put("alarming", replicas.alarming().stream().map(ReplicaStatus.Member::id).toList());
    return object;
  }

  /// How many entries a node is behind the leader, or `?`.
  String lag(int id) {
    if (leader.filter(node -> node.id() == id).isPresent()) {
      return "0";
    }
    OptionalLong lag = peer(id).map(NodeReport.Peer::lag).orElse(OptionalLong.empty());
    return lag.isPresent() ? String.valueOf(lag.getAsLong()) : "?";
  }

  /// When the leader last heard from a node, or `?`.
  String heard(int id) {
    if (leader.filter(node -> node.id() == id).isPresent()) {
      return "-";
    }
    if (leader.isEmpty()) {
      return "?"; // only a leader knows
    }
    // The leader knows its peers only.
    return peer(id).map(peer -> peer.lastContactMillis() + " ms ago").orElse("?");
  }

  private Optional<NodeReport.Peer> peer(int id) {
    return leader.flatMap(
        node ->
            node.peers().stream()
                .filter(peer -> peer.id() == id)
                .findFirst()
                .map(peer -> isRejectedBy(node, id) ? withoutLog(peer, node) : peer));
  }

  private boolean isRejectedBy(NodeReport.Reachable rejecting, int id) {
    return reachable()
        .filter(node -> node.id() == id)
        .flatMap(node -> node.details().stream())
        .flatMap(known -> known.warnings().stream())
        .anyMatch(warning -> warning.startsWith(Rejection.byPeer(rejecting.id())));
  }

  /// The leader's figure is that of the member's disk. No entry of a rejected process counts.
  private static NodeReport.Peer withoutLog(NodeReport.Peer peer, NodeReport.Reachable leading) {
    return new NodeReport.Peer(
        peer.id(), OptionalLong.of(leading.lastIndex()), peer.lastContactMillis());
  }

  /// The JSON form of one node.
  Map<String, @Nullable Object> json(NodeReport report) {
    Map<String, @Nullable Object> object = Json.object("address", report.address());
    switch (report) {
      case NodeReport.Unreachable node -> {
        object.put("id", ids.get(node.address()));
        object.put("reachable", false);
        object.put("reason", node.reason());
      }
      case NodeReport.Reachable node -> {
        object.put("id", node.id());
        object.put("reachable", true);
        object.put("cluster_id", Long.toHexString(node.clusterId()));
        stateMachine(node).ifPresent(name -> object.put("state_machine", name));
        object.put("role", node.role());
        object.put("standing", node.standing().name().toLowerCase(Locale.ROOT));
        object.put("term", node.term());
        object.put("leader_id", node.leaderId() == 0 ? null : node.leaderId());
        object.put("last_index", node.lastIndex());
        object.put("commit_index", node.commitIndex());
        object.put("applied_index", node.appliedIndex());
        node.details()
            .ifPresent(
                known -> {
                  object.put("data_bytes", known.dataBytes());
                  object.put("data_limit_bytes", known.dataLimitBytes());
                  object.put("draining", known.draining());
                  object.put("warnings", known.allWarnings());
                  backup(node).ifPresent(backup -> object.put("backup", backupJson(backup)));
                });
      }
    }
    Integer id = (Integer) object.get("id");
    Optional<NodeReport.Peer> peer = id == null ? Optional.empty() : peer(id);
    peer.ifPresent(
        known -> {
          known.lag().ifPresent(lag -> object.put("lag", lag));
          object.put("last_contact_ms", known.lastContactMillis());
        });
    if (id != null) {
      describe(replicas().member(id), object);
      replicas()
          .placement(id)
          .ifPresent(
              it -> object.putAll(Json.object("priority", it.priority(), "zone", it.zone())));
    }
    return object;
  }

  private static void describe(ReplicaStatus.Member member, Map<String, @Nullable Object> object) {
    object.put("release", member.release().isEmpty() ? null : member.release());
    object.put("holds_upgrade", member.holdsUpgrade());
    object.put("replica_state", member.state().name().toLowerCase(Locale.ROOT));
    object.put("repairs", member.repairs());
  }
}
