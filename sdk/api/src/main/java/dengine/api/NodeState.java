package dengine.api;

import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/// The state of a node at one moment, as [Lifecycle] reports it.
///
/// @param number the state's sequence number, counted from 1 when the node starts. A gap between
///     two states that a listener gets means that it was too slow and the states between them were
///     dropped
/// @param nodeId the node's id; 0 from a client that has never reached a node
/// @param phase whether the node serves
/// @param role the node's role; empty once it has stopped, or while it cannot be reached. An
///     elected node is reported as a candidate until it has applied everything committed before its
///     term. A node that lost its leader is a follower until it campaigns
/// @param term its current term; never decreases
/// @param leader the leader of that term, if the node knows it
/// @param firstCommit index of the first entry of the term, once the node has applied it. From then
///     on the node has everything that earlier leaders acknowledged, which a linearizable read
///     waits for. If that entry is no longer known, this is a later entry of the same term
/// @param cause a description of the error that stopped the node, if any
public record NodeState(
    long number,
    int nodeId,
    Phase phase,
    Optional<Member.Role> role,
    long term,
    Optional<Leader> leader,
    OptionalLong firstCommit,
    Optional<String> cause) {

  /// Whether a node serves. A node changes between `WAITING` and `SERVING`; `STOPPING` and
  /// `STOPPED` are final.
  public enum Phase {

    /// The node does not know of a serving leader: it has just started, or an election is in
    /// progress.
    WAITING,

    /// The node knows a leader, or leads and has applied everything that earlier leaders committed.
    SERVING,

    /// The node rejects new calls, finishes those in progress, and transfers leadership.
    STOPPING,

    /// The node has stopped and released everything. `GrpcClient` does not report this: the node's
    /// connections close first.
    STOPPED,

    /// Reported by `GrpcClient` only: no server responds. The other values are the last known ones.
    UNREACHABLE
  }

  /// Throws [IllegalArgumentException] if the phase is [Phase#SERVING] but there is no leader.
  public NodeState {
    Objects.requireNonNull(phase);
    if (phase == Phase.SERVING && leader.isEmpty()) {
      throw new IllegalArgumentException("leader = none, but the phase is SERVING");
    }
  }

  /// Whether the node serves: it leads, or knows a leader that serves.
  public boolean isServing() {
    return phase == Phase.SERVING;
  }

  /// Whether the node is the leader and accepts calls.
  public boolean isLeader() {
    return isServing() && role.isPresent() && role.get() == Member.Role.LEADER;
  }

  /// Whether the node is stopping or has stopped.
  public boolean isEnding() {
    return phase == Phase.STOPPING || phase == Phase.STOPPED;
  }
}
