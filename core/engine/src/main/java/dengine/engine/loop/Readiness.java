package dengine.engine.loop;

import dengine.raft.Membership;
import dengine.raft.RoleChange;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Tracks whether a node that knows a leader also keeps up with it. Turns of the event loop update
/// it, and any thread may read it.
public final class Readiness {

  /// A node is behind if it takes longer than this to apply an entry that it knows of.
  static final Duration MAX_DELAY = Duration.ofSeconds(5);

  private static final long UNKNOWN = -1;

  private final int self;
  private final boolean oddVoters;

  // Owned by the event loop.
  private long term;
  private long firstLeaderCommit = UNKNOWN;
  private long leaderCommit;
  private @Nullable Membership membership;

  private volatile boolean hasCaughtUp;
  private volatile long appliedTerm;
  private volatile boolean catchingUp = true;
  private volatile boolean awaitsVote;

  /// The node must apply this index by [#targetDue]. The next target is set once it has.
  private volatile long target;

  private volatile long targetDue;
  private volatile boolean missedLastTarget;

  /// @param oddVoters see [dengine.raft.RaftOptions#oddVoters]
  public Readiness(int self, boolean oddVoters) {
    this.self = self;
    this.oddVoters = oddVoters;
  }

  /// Whether the node has caught up with a leader, or has led, at any time since its start.
  public boolean hasCaughtUp() {
    return hasCaughtUp;
  }

  /// The latest term in which the node has applied an entry of that term; 0 for none.
  public long appliedTerm() {
    return appliedTerm;
  }

  /// Why the node should get no traffic, or empty if it is ready.
  ///
  /// @param applied from the applier, because a node whose applier hangs may run no further turn
  public Optional<String> problem(long applied, long now) {
    if (catchingUp) {
      return Optional.of("catching up");
    }
    if (missedLastTarget || (applied < target && now - targetDue > 0)) {
      return Optional.of("more than " + MAX_DELAY.toSeconds() + " s behind");
    }
    return awaitsVote ? Optional.of("waiting to become a voter") : Optional.empty();
  }

  /// The leader of this term has sent its commit index.
  void heard(long leaderTerm, long commit) {
    if (leaderTerm != term) {
      restart(leaderTerm);
    }
    leaderCommit = Math.max(leaderCommit, commit);
    if (firstLeaderCommit == UNKNOWN) {
      firstLeaderCommit = commit;
    }
  }

  /// Takes the outcome of a turn.
  ///
  /// @param known the last index that the node knows it has to apply: the commit index, or on a
  ///     leader the end of its log
  /// @param hasAppliedTerm whether it has applied an entry of the current term
  void update(long now, RoleChange role, long known, long applied, boolean hasAppliedTerm) {
    if (hasAppliedTerm && appliedTerm != role.term()) {
      appliedTerm = role.term();
    }
    if (role.leader() == 0 || role.term() != term) {
      restart(role.term());
    }
    if (role.leader() == 0) {
      return;
    }
    // §8: a leader learns what its predecessors committed only by committing an entry of its own.
    // After a restart of all nodes its commit index is 0 until then. Term 1 has no predecessor.
    if (catchingUp
        && (role.leader() == self
            ? hasAppliedTerm
            : firstLeaderCommit != UNKNOWN
                && applied >= firstLeaderCommit
                && (hasAppliedTerm || term == 1))) {
      hasCaughtUp = true;
      catchingUp = false;
    }
    if (applied >= target) {
      nextTarget(now, Math.max(known, leaderCommit), applied);
    }
  }

  private void nextTarget(long now, long known, long applied) {
    boolean isBehind = known > applied;
    boolean missed = isBehind && target != 0 && now - targetDue > 0;
    if (missed != missedLastTarget) {
      missedLastTarget = missed;
    }
    if (isBehind) {
      targetDue = now + MAX_DELAY.toNanos(); // first, so that no reader pairs it with an old time
      target = known;
    } else if (target != 0) {
      target = 0;
    }
  }

  /// The node may have missed any number of entries, and the end of its log may be replaced.
  private void restart(long newTerm) {
    term = newTerm;
    firstLeaderCommit = UNKNOWN;
    catchingUp = true;
    target = 0;
  }

  /// Takes the effective configuration.
  @SuppressWarnings("ReferenceEquality") // it is called in every turn
  void configured(Membership effective) {
    if (effective != membership) {
      membership = effective;
      awaitsVote = awaitsVote(effective);
    }
  }

  /// Whether the cluster tolerates fewer failures than it will once this node is promoted. A spare
  /// learner, which would make the number of voters even, may never be promoted and is ready.
  private boolean awaitsVote(Membership effective) {
    if (effective.isVoter(self)) {
      return effective.isJoint() && !effective.outgoing().contains(self);
    }
    Membership.Member own = effective.member(self);
    return !effective.isMember(self)
        || (!own.readOnly()
            && (!oddVoters
                || effective.voters().size() % 2 == 0
                || effective.voters().contains(own.replaces())));
  }
}
