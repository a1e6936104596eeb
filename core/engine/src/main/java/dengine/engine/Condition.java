package dengine.engine;

import dengine.raft.RoleChange;
import java.util.Optional;

/// The state of a node at one moment, as callers wait for it and subscribers receive it.
///
/// @param number counts the conditions of this node from 1, without gaps
/// @param phase whether the node serves
/// @param role its role; empty once it has stopped taking part. An elected node is shown as a
///     candidate until it has applied everything up to the entry that opened its term: only then
///     may it act as a leader. A node in a pre-vote is shown as the follower that it still is,
///     never as PRE_CANDIDATE
/// @param term its current term
/// @param leader id of the leader of `term`, or 0 if the node does not know it; this node only when
///     `role` is LEADER
/// @param leaderAddress the leader's address in the effective configuration; empty if that names
///     none, or if there is no leader
/// @param firstCommit index of the first entry of `term`, once this node has applied it; 0 before.
///     From then on the node has everything that earlier leaders committed. If the log does not
///     hold that entry any more, or never did because of a snapshot, a later entry of the same term
/// @param cause why the node stops, if it stopped itself
public record Condition(
    long number,
    Phase phase,
    Optional<RoleChange.Kind> role,
    long term,
    int leader,
    String leaderAddress,
    long firstCommit,
    Optional<Throwable> cause) {

  /// Whether a node serves. It may change between the first two at any time, and never returns from
  /// the others.
  public enum Phase {
    /// The node knows no leader that serves: it has just started, or an election is in progress.
    WAITING,
    /// The node knows a leader. If it leads itself, it has applied what its predecessors committed.
    SERVING,
    /// The node takes no new calls and will stop.
    STOPPING,
    /// The node has released its files, ports and threads.
    STOPPED
  }

  /// Whether the node is stopping or has stopped.
  public boolean isEnding() {
    return phase.compareTo(Phase.STOPPING) >= 0;
  }

  /// Whether the node leads and may act as a leader.
  public boolean isLeading() {
    return role.isPresent() && role.get() == RoleChange.Kind.LEADER;
  }
}
