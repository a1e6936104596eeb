package dengine.etcd.call;

import dengine.engine.Condition;
import dengine.engine.Node;
import dengine.raft.Membership;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/// Tracks whether a node has a leader, and if not, why and for how long. Any thread may read it;
/// only the timer calls [#check].
public final class NodeAvailability {

  /// What a node can do for its clients.
  public enum State {
    AVAILABLE,
    /// It has not caught up with a leader since its start.
    STARTING,
    /// It lost its leader recently, as in any election or leadership transfer.
    ELECTING,
    /// A voter that has had no leader for longer than an election takes.
    NO_LEADER,
    /// The same for a learner. It may have been removed: nobody would tell it.
    ISOLATED_LEARNER,
    REMOVED,
    /// The engine has stopped, but a port for etcd's clients is still open.
    STOPPED
  }

  /// How long etcd waits with its default timeouts. Our shorter ones must not end streams earlier.
  private static final Duration MIN_ELECTION = Duration.ofSeconds(3);

  private static final int MIN_CHECKS = 4;

  private final Node node;
  private final long checksPerElection;
  private final AtomicLong checksWithoutLeader = new AtomicLong();
  private volatile boolean removed;

  /// @param electionTimeout the interval at which [#check] is called
  public NodeAvailability(Node node, Duration electionTimeout) {
    this.node = node;
    this.checksPerElection = Math.max(MIN_CHECKS, MIN_ELECTION.dividedBy(electionTimeout) + 1);
  }

  /// Samples the node.
  public void check() {
    if (node.role().leader() != 0) {
      checksWithoutLeader.set(0);
      removed = false;
    } else {
      checksWithoutLeader.incrementAndGet();
      // A voter that missed its removal learns of it when it asks for votes.
      var unused = node.statusSoon().thenAccept(status -> removed = status.removed());
    }
  }

  /// The current state.
  public State state() {
    if (node.condition().phase() == Condition.Phase.STOPPED) {
      return State.STOPPED;
    }
    if (node.role().leader() != 0) {
      return State.AVAILABLE;
    }
    Membership members = node.membership().membership();
    if (removed || (node.hasCaughtUp() && !members.isMember(node.id()))) {
      return State.REMOVED;
    }
    if (!node.hasCaughtUp()) {
      return State.STARTING;
    }
    if (checksWithoutLeader.get() < checksPerElection) {
      return State.ELECTING;
    }
    return members.isVoter(node.id()) ? State.NO_LEADER : State.ISOLATED_LEARNER;
  }
}
