package dengine.engine.loop;

import dengine.api.log.SafeLogger;
import dengine.engine.FaultTolerance;
import dengine.engine.ReplicaStatus;
import dengine.engine.ReplicaStatus.Member;
import dengine.engine.ReplicaStatus.State;
import dengine.engine.Watching;
import dengine.engine.replica.Health;
import dengine.engine.spi.Placement;
import dengine.raft.ClusterVersion;
import java.lang.System.Logger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// The [ReplicaStatus] of a node, for any thread to read or to subscribe to. Only turns of the
/// event loop write it. It also logs each member whose state turns out to be wrong.
public final class ReplicaFeed {

  private static final Logger LOG = SafeLogger.of(ReplicaFeed.class.getName());

  private final int self;
  private volatile ReplicaStatus current =
      new ReplicaStatus(ClusterVersion.OLDEST, ClusterVersion.OLDEST, 0, 0, List.of());

  /// Follows `current` once a second.
  private final PublishedState<ReplicaStatus> notifications;

  ReplicaFeed(int self, Executor carrier) {
    this.self = self;
    this.notifications = new PublishedState<>(current, carrier, 1);
  }

  static State stateOf(Health health) {
    return switch (health) {
      case NOT_COMPARED -> State.NOT_COMPARED;
      case AGREES -> State.AGREES;
      case DISPUTED -> State.DISPUTED;
      case SUSPECT -> State.DIVERGED;
      case QUARANTINED, VERIFYING -> State.REPAIRING;
    };
  }

  public ReplicaStatus current() {
    return current;
  }

  /// Passes the status to the callback about once a second, on tasks of their own.
  public Watching watch(Consumer<ReplicaStatus> callback) {
    return notifications.watchNext(callback);
  }

  void notifySubscribers() {
    notifications.publish(current);
  }

  /// @param ownReason what is wrong with this node's state, if anything is
  void publish(
      ClusterVersion version,
      ClusterVersion supported,
      long agreedIndex,
      List<Member> members,
      Map<Integer, Placement> placements,
      Optional<FaultTolerance> tolerance,
      String ownReason) {
    long divergences = current.divergences();
    for (Member member : members) {
      if (isWrong(member) && current.member(member.id()).filter(ReplicaFeed::isWrong).isEmpty()) {
        divergences++;
        String detail =
            member.id() == self
                ? ownReason
                : "its state differs from the majority's, or is corrupt";
        LOG.log(
            Logger.Level.ERROR,
            "node=%d event=replica-diverged member=%d detail=\"%s\""
                .formatted(self, member.id(), detail));
      }
    }
    current =
        new ReplicaStatus(
            version, supported, agreedIndex, divergences, members, placements, tolerance);
  }

  static boolean isWrong(Member member) {
    return member.state() == State.DIVERGED || member.state() == State.REPAIRING;
  }
}
