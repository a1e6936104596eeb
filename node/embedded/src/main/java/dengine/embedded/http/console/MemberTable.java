package dengine.embedded.http.console;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import dengine.api.Admin;
import dengine.engine.FaultTolerance;
import dengine.engine.Node;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.Capacity;
import dengine.grpc.admin.MemberStatuses;
import dengine.grpc.admin.MemberStatuses.Report;
import dengine.grpc.admin.MemberStatuses.Responded;
import dengine.grpc.admin.MemberStatuses.Silent;
import dengine.grpc.admin.PeerLag;
import dengine.grpc.admin.ReplicaMessages;
import dengine.grpc.admin.ReplicaSummary;
import dengine.proto.v1.ServiceStatus;
import dengine.proto.v1.StatusResponse;
import dengine.raft.Membership;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;

/// Builds the console's member table from each member's own status and the leader's view of it.
final class MemberTable {

  private static final Duration PATIENCE = Duration.ofSeconds(2);
  private static final String ROLE = "ROLE_";

  /// Many users may view the page at once, and one result serves them all.
  private static final long STALE_NANOS = Duration.ofMillis(500).toNanos();

  private final Node node;
  private final Admin admin;
  private final MemberStatuses statuses;

  /// Guards the backups and the reports, so that those match their timestamp.
  private final Lock sampling = new ReentrantLock();

  private final MemberBackups backups = new MemberBackups();
  private List<Report> latest = List.of();
  private long latestNanos;

  MemberTable(Node node, Admin admin, MemberStatuses statuses) {
    this.node = node;
    this.admin = admin;
    this.statuses = statuses;
  }

  JsonObject json(Visitor visitor) {
    sampling.lock();
    try {
      return table(visitor);
    } finally {
      sampling.unlock();
    }
  }

  private JsonObject table(Visitor visitor) {
    List<Report> reports = reports();
    Optional<StatusResponse> leader = leader(reports);
    JsonObject json = new JsonObject();
    json.addProperty("node", node.id());
    json.addProperty("cluster", Long.toHexString(node.status().clusterId()));
    json.addProperty("sampledMillis", TimeUnit.NANOSECONDS.toMillis(latestNanos));
    json.addProperty("user", visitor.name());
    json.addProperty("seesKeys", visitor.seesData() && visitor.pipeline().isPresent());
    // The leader may be slow to respond, or unreachable at its published address.
    json.addProperty("hasLeader", leader.isPresent() || node.role().leader() != 0);
    leader.ifPresent(
        now -> {
          json.addProperty("leader", now.getId());
          json.addProperty("term", now.getTerm());
          json.addProperty("commitIndex", now.getCommitIndex());
        });
    ReplicaSummary replicas = replicas(reports);
    json.add("versionLines", Wire.strings(replicas.lines().stream()));
    List<Integer> unreachable = unreachable(reports);
    json.add("unreachable", Wire.array(unreachable.stream().map(JsonPrimitive::new)));
    toleranceLine(replicas, node.membership().membership(), unreachable)
        .ifPresent(line -> json.addProperty("tolerance", line));
    json.add("zoneWarnings", Wire.strings(replicas.zoneWarnings().stream()));
    json.addProperty("hasPlacements", replicas.hasPlacements());
    json.add("alarms", Wire.strings(replicas.alarming().stream().map(ReplicaSummary::alarm)));
    JsonArray members = new JsonArray();
    reports.forEach(report -> members.add(json(report, leader, replicas, visitor)));
    json.add("members", members);
    json.add("pausedServices", Wire.strings(pausedServices(reports)));
    backups.addTo(json, reports);
    return json;
  }

  private List<Report> reports() {
    if (latest.isEmpty() || System.nanoTime() - latestNanos > STALE_NANOS) {
      latest =
          statuses.ask(admin.listMembers().members(), PATIENCE).stream()
              .sorted(Comparator.comparingInt(report -> report.member().id()))
              .toList();
      latestNanos = System.nanoTime();
    }
    return latest;
  }

  /// Leaves out this node, which may be unable to reach itself at its published address.
  private List<Integer> unreachable(List<Report> reports) {
    return reports.stream()
        .filter(Silent.class::isInstance)
        .map(report -> report.member().id())
        .filter(id -> id != node.id())
        .toList();
  }

  /// The leader still counts a member that has just failed, or that only this node cannot reach.
  /// Empty if no leader has reported, or if the members that respond are no quorum.
  static Optional<String> toleranceLine(
      ReplicaSummary replicas, Membership members, List<Integer> unreachable) {
    if (unreachable.isEmpty()) {
      return replicas.toleranceLine();
    }
    int spare = FaultTolerance.of(members, id -> !unreachable.contains(id), Map.of()).failures();
    long lostVoters = unreachable.stream().filter(members::isVoter).count();
    return replicas
        .tolerance()
        .filter(unused -> 2 * lostVoters < members.voters().size())
        .map(
            ofLeader ->
                "Without the unreachable %s, the cluster %s."
                    .formatted(
                        unreachable.size() == 1 ? "node" : "nodes",
                        ReplicaSummary.tolerates(Math.min(spare, ofLeader.failures()))));
  }

  private static Stream<StatusResponse> responses(List<Report> reports) {
    return reports.stream()
        .filter(Responded.class::isInstance)
        .map(report -> ((Responded) report).status());
  }

  /// A pause is replicated, so the member that has applied the most knows best.
  private static Stream<String> pausedServices(List<Report> reports) {
    return responses(reports)
        .filter(status -> status.getServicesCount() > 0)
        .max(Comparator.comparingLong(StatusResponse::getAppliedIndex))
        .stream()
        .flatMap(status -> status.getServicesList().stream())
        .filter(ServiceStatus::getPaused)
        .map(ServiceStatus::getName);
  }

  /// Two nodes may claim to lead for a moment: the one with the lower term has been replaced.
  private static Optional<StatusResponse> leader(List<Report> reports) {
    return responses(reports)
        .filter(status -> status.getRole() == StatusResponse.Role.ROLE_LEADER)
        .max(Comparator.comparingLong(StatusResponse::getTerm));
  }

  private ReplicaSummary replicas(List<Report> reports) {
    Map<Integer, ReplicaStatus> views = new TreeMap<>();
    for (Report report : reports) {
      if (report instanceof Responded(var member, var status)) {
        ReplicaMessages.decode(status).ifPresent(view -> views.put(member.id(), view));
      }
    }
    // This node may be unable to reach itself at its published address.
    views.putIfAbsent(node.id(), node.replicas());
    return new ReplicaSummary(views);
  }

  private static JsonObject json(
      Report report, Optional<StatusResponse> leader, ReplicaSummary replicas, Visitor visitor) {
    JsonObject json = new JsonObject();
    json.addProperty("id", report.member().id());
    json.addProperty("address", report.member().address());
    json.addProperty("standing", report.member().standing().name().toLowerCase(Locale.ROOT));
    ReplicaStatus.Member replica = replicas.member(report.member().id());
    json.addProperty("release", replica.release());
    json.addProperty("state", replicas.state(replica.id()));
    json.addProperty("agrees", replica.state() == ReplicaStatus.State.AGREES);
    json.addProperty("alarming", replica.state().isAlarming());
    replicas
        .placement(replica.id())
        .ifPresent(
            placement -> {
              json.addProperty("priority", placement.priority());
              json.addProperty("zone", placement.zone());
            });
    switch (report) {
      case Silent silent -> json.addProperty("silent", silent.reason());
      case Responded responded -> describe(json, responded.status(), visitor);
    }
    leader.stream()
        .flatMap(now -> now.getPeersList().stream())
        .filter(peer -> peer.getId() == report.member().id())
        .forEach(
            peer -> {
              PeerLag.of(peer).ifPresent(lag -> json.addProperty("lag", lag));
              json.addProperty("heardMillis", peer.getLastContactMs());
            });
    return json;
  }

  private static void describe(JsonObject json, StatusResponse status, Visitor visitor) {
    String role = status.getRole().name();
    json.addProperty(
        "role",
        role.startsWith(ROLE)
            ? role.substring(ROLE.length()).toLowerCase(Locale.ROOT).replace('_', ' ')
            : "unknown");
    json.addProperty("applied", status.getAppliedIndex());
    json.addProperty("dataBytes", status.getDataBytes());
    json.addProperty("dataLimitBytes", status.getDataLimitBytes());
    Capacity quota = new Capacity(status.getDataBytes(), status.getDataLimitBytes());
    json.addProperty("nearlyFull", quota.limitBytes() > 0 && quota.isNearlyFull());
    json.addProperty("requests", status.getRequests());
    json.addProperty("watches", status.getWatches());
    json.addProperty("draining", status.getDraining());
    json.add(
        "warnings",
        Wire.strings(
            Stream.concat(
                status.getWarningsList().stream(), status.getConfigWarningsList().stream())));
    json.add("unhealthyServices", Wire.strings(status.getUnhealthyServicesList().stream()));
    json.add("serviceProblems", Wire.strings(status.getServiceProblemsList().stream()));
    if (visitor.seesData()) {
      json.add("commands", Wire.array(status.getCommandsList().stream().map(Wire::message)));
      json.add("queries", Wire.array(status.getQueriesList().stream().map(Wire::message)));
    }
  }
}
