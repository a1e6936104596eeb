package dengine.grpc.admin;

import dengine.engine.FaultTolerance;
import dengine.engine.ReplicaStatus;
import dengine.engine.ReplicaStatus.Member;
import dengine.engine.ReplicaStatus.State;
import dengine.engine.spi.Placement;
import dengine.raft.ClusterVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The cluster version and the state of each replica, merged from the views of several nodes, and
/// worded for operators. The `dengine` command and the web page both show it.
///
/// A member knows best about itself, except that an alarm from any node is kept: a diverged member
/// may be down, or unable to hear the others.
public final class ReplicaSummary {
  /// Whether the cluster version can be raised.
  public enum Upgrade {
    /// No member supports a higher version.
    NONE,
    /// Some members support a higher version, and the others are too old or unreachable.
    WAITING,
    /// All members support a higher version, and at least one holds the upgrade back.
    HELD,
    /// All members support a higher version, and the leader is about to raise it.
    PENDING
  }

  private final SortedMap<Integer, Member> members = new TreeMap<>();
  private final Optional<ClusterVersion> version;
  private final ClusterVersion supported;
  private final long agreedIndex;
  private final Map<Integer, Placement> placements = new TreeMap<>();
  private final Optional<FaultTolerance> tolerance;

  /// @param views by the id of the node that reported each
  public ReplicaSummary(Map<Integer, ReplicaStatus> views) {
    List<Member> own = new ArrayList<>();
    List<Member> others = new ArrayList<>();
    views.forEach(
        (id, view) -> view.members().forEach(one -> (one.id() == id ? own : others).add(one)));
    others.forEach(one -> members.merge(one.id(), one, ReplicaSummary::better));
    own.forEach(one -> members.merge(one.id(), one, (seen, self) -> withAlarmOf(seen, self)));
    this.version = views.values().stream().map(ReplicaStatus::version).reduce(ClusterVersion::max);
    views.values().forEach(view -> placements.putAll(view.placements()));
    views.forEach((id, view) -> placements.computeIfPresent(id, view.placements()::getOrDefault));
    this.tolerance =
        views.values().stream()
            .flatMap(view -> view.tolerance().stream())
            .min(Comparator.comparingInt(FaultTolerance::failures));
    this.supported =
        views.values().stream()
            .map(ReplicaStatus::supported)
            .reduce(ClusterVersion.OLDEST, ClusterVersion::max);
    this.agreedIndex =
        views.values().stream().mapToLong(ReplicaStatus::agreedIndex).max().orElse(0);
  }

  /// Merges two views of a third member. States are declared in ascending order of severity.
  private static Member better(Member one, Member other) {
    State worse = one.state().compareTo(other.state()) >= 0 ? one.state() : other.state();
    return withState(one.newestVersion().isPresent() ? one : other, worse);
  }

  private static Member withAlarmOf(Member seen, Member self) {
    boolean unaware = seen.state().isAlarming() && seen.state().compareTo(self.state()) > 0;
    return unaware ? withState(self, seen.state()) : self;
  }

  private static Member withState(Member member, State state) {
    return new Member(
        member.id(),
        member.release(),
        member.newestVersion(),
        member.holdsUpgrade(),
        state,
        member.repairs());
  }

  /// The cluster version; empty if no node has reported one.
  public Optional<ClusterVersion> version() {
    return version;
  }

  /// The highest version that every member is known to run; empty if no node has reported one.
  public Optional<ClusterVersion> supported() {
    return version.map(supported::max);
  }

  /// The last index at which a majority of the voters had equal states; 0 if there is none.
  public long agreedIndex() {
    return agreedIndex;
  }

  /// What is known about a member. An id that no node has reported is not compared.
  public Member member(int id) {
    return members.getOrDefault(
        id, new Member(id, "", Optional.empty(), false, State.NOT_COMPARED, 0));
  }

  /// A member's priority and zone; empty if no node has heard from it.
  public Optional<Placement> placement(int id) {
    return Optional.ofNullable(placements.get(id));
  }

  /// Whether any member has a priority or zone other than the default.
  public boolean hasPlacements() {
    return !placements.values().stream().allMatch(Placement.DEFAULT::equals);
  }

  /// Empty if no leader has reported it.
  public Optional<FaultTolerance> tolerance() {
    return tolerance;
  }

  /// The [#tolerance] as a sentence.
  public Optional<String> toleranceLine() {
    return tolerance.map(it -> "The cluster " + tolerates(it.failures()) + ".");
  }

  /// The predicate of a sentence about a cluster that survives this many more failures.
  public static String tolerates(int failures) {
    return switch (failures) {
      case 0 -> "tolerates no further failure of a voter";
      case 1 -> "tolerates 1 more failure of a voter";
      default -> "tolerates " + failures + " more failures of voters";
    };
  }

  /// A warning for each zone that the quorum depends on.
  public List<String> zoneWarnings() {
    String warning =
        "zone %s holds at least half of the voters, so the cluster loses its quorum if that zone"
            + " fails; spread the voters over three or more zones";
    return tolerance.stream()
        .flatMap(it -> it.criticalZones().stream())
        .map(warning::formatted)
        .toList();
  }

  /// A member's state in words, such as `not compared` or `agrees (1 repair)`.
  public String state(int id) {
    Member member = member(id);
    String state = member.state().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    return switch (member.repairs()) {
      case 0 -> state;
      case 1 -> state + " (1 repair)";
      default -> state + " (" + member.repairs() + " repairs)";
    };
  }

  /// The members whose state is disputed, diverged or being repaired, ascending by id.
  public List<Member> alarming() {
    return members.values().stream().filter(member -> member.state().isAlarming()).toList();
  }

  /// Describes an [#alarming] member.
  public static String alarm(Member member) {
    return "node "
        + member.id()
        + switch (member.state()) {
          case DISPUTED ->
              " is disputed: its state differs from another member's, and no majority agrees";
          case DIVERGED ->
              " has diverged: its state differs from the majority's, is corrupt, or is an older"
                  + " copy; its log says which. If it has"
                  + " stopped, keep its data, which may contain writes that the others have lost";
          case REPAIRING -> " is being repaired: it does not serve until its state is replaced";
          case AGREES, NOT_COMPARED ->
              throw new IllegalArgumentException("not alarming: " + member);
        };
  }

  /// Whether the cluster version can be raised.
  public Upgrade upgrade() {
    if (version.isEmpty() || version.get().isAtLeast(newest())) {
      return Upgrade.NONE;
    }
    if (version.get().isAtLeast(supported)) {
      return Upgrade.WAITING;
    }
    return members.values().stream().anyMatch(Member::holdsUpgrade)
        ? Upgrade.HELD
        : Upgrade.PENDING;
  }

  private ClusterVersion newest() {
    return members.values().stream()
        .flatMap(member -> member.newestVersion().stream())
        .reduce(supported, ClusterVersion::max);
  }

  /// The cluster version with the last agreed index, followed by a line about a possible upgrade.
  /// Empty if no node has reported a version.
  public List<String> lines() {
    if (version.isEmpty()) {
      return List.of();
    }
    String current =
        "Cluster version "
            + version.get()
            + (agreedIndex == 0
                ? ". No majority has compared its states yet."
                : ". A majority last agreed at index " + agreedIndex + ".");
    return switch (upgrade()) {
      case NONE -> List.of(current);
      case WAITING -> List.of(current, waiting());
      case HELD ->
          List.of(
              current,
              ("The upgrade to %s is held by %s."
                      + " Run 'dengine upgrade' once you no longer need to roll back.")
                  .formatted(supported, nodes(Member::holdsUpgrade)));
      case PENDING ->
          List.of(current, "The upgrade to " + supported + " is pending and needs no action.");
    };
  }

  private String waiting() {
    ClusterVersion target = newest();
    return ("The upgrade to %s is waiting for %s."
            + " Every member must be reachable and run the new release."
            + " Remove a member that will not come back with 'dengine member remove ID'.")
        .formatted(
            target, nodes(one -> one.newestVersion().filter(v -> v.isAtLeast(target)).isEmpty()));
  }

  private String nodes(Predicate<Member> which) {
    List<Member> chosen = members.values().stream().filter(which).toList();
    return switch (chosen.size()) {
      case 0 -> "the members to report to each other";
      case 1 -> "node " + chosen.getFirst().id();
      default ->
          chosen.stream()
              .map(member -> String.valueOf(member.id()))
              .collect(Collectors.joining(", ", "nodes ", ""));
    };
  }
}
