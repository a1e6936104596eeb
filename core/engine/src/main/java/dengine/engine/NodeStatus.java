package dengine.engine;

import dengine.engine.spi.Capacity;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RoleChange;
import java.util.List;
import java.util.Optional;

/// What a node reports about itself and, on a leader, about its peers. For operators and metrics.
///
/// @param id this node
/// @param clusterId the cluster it belongs to
/// @param role its role
/// @param term its current term
/// @param leader id of the leader, or 0 if the node does not know it
/// @param lastIndex last index of its log
/// @param commitIndex last index that it knows to be committed
/// @param appliedIndex last index that its state machine has applied
/// @param peers on a leader one per other member, otherwise empty
/// @param load what waits in the node
/// @param configuration the effective configuration: the newest in its log, committed or not
/// @param removed whether the node knows that it is no longer a member: it runs on as a learner
///     that receives nothing, and may be stopped
/// @param history what the node keeps of the past
/// @param capacity how large the replicated state is on this node, and how large it may become
public record NodeStatus(
    int id,
    long clusterId,
    RoleChange.Kind role,
    long term,
    int leader,
    long lastIndex,
    long commitIndex,
    long appliedIndex,
    List<Peer> peers,
    Load load,
    Configuration configuration,
    boolean removed,
    History history,
    Capacity capacity) {

  /// A status without a known capacity.
  public NodeStatus(
      int id,
      long clusterId,
      RoleChange.Kind role,
      long term,
      int leader,
      long lastIndex,
      long commitIndex,
      long appliedIndex,
      List<Peer> peers,
      Load load,
      Configuration configuration,
      boolean removed,
      History history) {
    this(
        id,
        clusterId,
        role,
        term,
        leader,
        lastIndex,
        commitIndex,
        appliedIndex,
        peers,
        load,
        configuration,
        removed,
        history,
        Capacity.UNLIMITED);
  }

  /// A leader's knowledge of a peer.
  ///
  /// @param matchIndex last index up to which the peer's log is known to agree with the leader's,
  ///     durably
  /// @param lastContactMillis milliseconds since the peer last answered. Before its first answer:
  ///     since this node began to lead or added the peer, because a new peer counts as just heard
  ///     from (rule M9)
  public record Peer(int id, long matchIndex, long lastContactMillis) {}

  /// What waits in a node. Calls and bytes are bounded; near a bound the node refuses calls.
  ///
  /// @param events calls and messages that wait for the event loop. Beyond
  ///     [NodeOptions#maxPendingCalls] no call is added; messages are few unless the node was
  ///     suspended
  /// @param calls calls without an outcome yet
  /// @param readers readers that wait for the state machine. Beyond [NodeOptions#maxPendingCalls]
  ///     none is added
  /// @param core what waits in the algorithm
  public record Load(int events, int calls, int readers, Raft.Load core) {}

  /// What a node keeps of the past.
  ///
  /// @param firstIndex of the first entry in its log; one more than the last index if the log is
  ///     empty
  /// @param snapshot the newest snapshot, if there is one
  /// @param transfers snapshots that are being sent or received
  public record History(long firstIndex, Optional<Kept> snapshot, List<Transfer> transfers) {
    public History {
      transfers = List.copyOf(transfers);
    }
  }

  /// A snapshot on disk.
  ///
  /// @param position of the last entry it includes
  /// @param bytes length of its file
  /// @param ageMillis milliseconds since it was taken, by the wall clock
  public record Kept(Position position, long bytes, long ageMillis) {}

  /// A snapshot that is being sent or received.
  ///
  /// @param peer the other node
  /// @param sending true if this node sends, false if it receives
  /// @param position of the last entry it includes
  /// @param doneBytes bytes transferred so far
  /// @param bytes length of its file
  public record Transfer(
      int peer, boolean sending, Position position, long doneBytes, long bytes) {}

  public NodeStatus {
    peers = List.copyOf(peers);
  }
}
