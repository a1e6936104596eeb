package dengine.raft;

import java.util.List;

/// The input of the core: everything that can happen to a node. The completion of an [Effect] is an
/// event too.
public sealed interface Event {

  /// Time has passed, and the core checks its deadlines. [Raft#nextDeadline()] says when the next
  /// tick is due; more ticks do no harm.
  record Tick() implements Event {}

  /// A message from a peer arrived. The transport has checked the identity of the sender.
  ///
  /// @param from id of the sender
  record Received(int from, Message message) implements Event {}

  /// The application proposes commands for the log, in this order.
  record Proposed(List<Proposal> proposals) implements Event {
    /// Makes an unmodifiable copy of `proposals`.
    public Proposed {
      proposals = List.copyOf(proposals);
    }
  }

  /// One command, and the ticket that comes back with the response.
  record Proposal(Ticket ticket, byte[] payload) {}

  /// Linearizable reads ask for their read index.
  record ReadAsked(List<Ticket> tickets) implements Event {
    /// Makes an unmodifiable copy of `tickets`.
    public ReadAsked {
      tickets = List.copyOf(tickets);
    }
  }

  /// Everything up to and including the [Effect.Persist] with this number is as durable as the
  /// configured strategy promises. Sequence numbers increase, but may have gaps.
  record Persisted(long sequence) implements Event {}

  /// The response to [Effect.ReadEntries].
  ///
  /// @param from the first requested index
  /// @param entries consecutive entries from `from` on, at least one
  record EntriesRead(int reader, long from, List<Entry> entries) implements Event {}

  /// The state machine has applied everything up to and including this index.
  record Applied(long index) implements Event {}

  /// The connection to a peer broke: in-flight messages may be lost.
  record Unreachable(int peer) implements Event {}

  /// A request to transfer the leadership to another node. The response is [Effect.Accept] when
  /// this node has stepped down, or [Effect.Refuse].
  ///
  /// @param to the target voter, or 0 for the one with the most complete log
  record TransferAsked(Ticket ticket, int to) implements Event {}

  /// A request to change the membership. The response is [Effect.Accept] with the position of the
  /// first configuration entry, or [Effect.Refuse]. The change is complete when a configuration
  /// that is not joint is committed at or after that position, see [Effect.Configured].
  record MembershipAsked(Ticket ticket, MembershipChange change) implements Event {}

  /// This node has taken a snapshot, which is durable under its final name (rule C5).
  ///
  /// @param keepFrom the first entry that the log must keep; earlier ones may be dropped as soon as
  ///     no read on this node needs them
  record SnapshotTaken(SnapshotPoint point, long keepFrom) implements Event {}

  /// The response to [Effect.FetchSnapshot]: the file is complete, verified, and durable under its
  /// final name.
  record SnapshotFetched(SnapshotPoint point) implements Event {}

  /// The response to [Effect.FetchSnapshot] if the transfer has failed.
  record FetchFailed(Position position) implements Event {}

  /// The transfer of a snapshot to a peer has ended, successfully or not (rule C8).
  record SnapshotSent(int peer, long session) implements Event {}

  /// The state machine has installed the snapshot of [Effect.Install].
  record Installed(long index) implements Event {}

  /// The initial configuration of [Effect.Found] is durable.
  record Founded() implements Event {}

  /// The next deadline of the state machine, such as the expiry of a key. The leader appends an
  /// entry soon after that time, so that all nodes expire the key at the same index. Each event of
  /// this kind replaces the previous one.
  ///
  /// @param clusterTime the deadline in milliseconds of cluster time; [Long#MAX_VALUE] for none
  /// @param isOverdue whether the deadline has passed and more is due to expire than one entry may
  ///     remove; the leader then appends further entries
  record Due(long clusterTime, boolean isOverdue) implements Event {}

  /// The log failed to write, sync or read. The node stops permanently (rule S1).
  record StorageFailed(Throwable cause) implements Event {}
}
