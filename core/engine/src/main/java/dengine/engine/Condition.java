package dengine.engine;

import dengine.raft.RoleChange;
import java.util.Optional;

/// A node's lifecycle state and role at one point in time. Callers can wait for a condition or
/// subscribe to changes.
///
/// @param number the sequence number of this condition on this node; starts at 1 and has no gaps
/// @param phase whether the node is serving requests
/// @param role its role; empty once it has stopped taking part. An elected node is shown as a
///     candidate until it has applied everything up to the entry that opened its term: only then
///     may it act as a leader. A node in a pre-vote is shown as the follower that it still is,
///     never as PRE_CANDIDATE
/// @param term its current term
/// @param leader id of the leader of `term`, or 0 if the node does not know it; this node only when
///     `role` is LEADER
/// @param leaderAddress the leader's address in the effective configuration; empty if that names
///     none, or if there is no leader
/// @param firstCommit index of the first entry of `term`, or 0 until this node has applied it. From
///     then on the node has everything that earlier leaders committed. If that entry was compacted
///     or skipped by a snapshot, this is a later entry of the same term
/// @param cause the failure, if the node stopped itself
public record Condition(
    long number,
    Phase phase,
    Optional<RoleChange.Kind> role,
    long term,
    int leader,
    String leaderAddress,
    long firstCommit,
    Optional<Throwable> cause) {

  /// The lifecycle phase. A node may switch between `WAITING` and `SERVING` at any time, but never
  /// returns to them once it is stopping.
  public enum Phase {
    /// No active leader is known: the node has just started, or an election is in progress.
    WAITING,
    /// A leader is known. If it is this node, it has applied all that earlier leaders committed.
    SERVING,
    /// The node is shutting down and accepts no new calls.
    STOPPING,
    /// The node has released its files, ports and threads.
    STOPPED
  }

  /// Whether the node is stopping or has stopped.
  public boolean isEnding() {
    return phase.compareTo(Phase.STOPPING) >= 0;
  }

  /// Whether the node is the leader and is ready to act as one.
  public boolean isLeading() {
    return role.isPresent() && role.get() == RoleChange.Kind.LEADER;
  }
}
