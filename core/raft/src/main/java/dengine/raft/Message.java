package dengine.raft;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The protocol between nodes: the RPCs of the paper as one-way messages. The comments name the RPC
/// that each message stands for.
///
/// Every message except [Introduce] carries its sender's term. The transport knows the sender and
/// the receiver.
///
/// A `session` is one period of replication from a leader to one peer within a term (rule L8); the
/// leader ignores responses from another session. `sentAt` is the leader's own monotonic clock at
/// the time of the request. The peer returns it unchanged, and the leader's lease counts from it
/// (rule R4).
public sealed interface Message {

  /// The `sentAt` of a response to a request without a time. It renews no lease.
  long NEVER = Long.MIN_VALUE / 2;

  /// The sender's current term; for a pre-vote the term that the sender would start.
  long term();

  /// RequestVote: a candidate asks for a vote (§5.2). With `pre` it is a pre-vote: the sender asks
  /// whether it would get the vote (thesis §9.6).
  ///
  /// @param last position of the last entry in the candidate's log
  /// @param transfer whether the leader itself asked for this election, so that voters may vote
  ///     even though they have a leader
  record AskVote(long term, Position last, boolean pre, boolean transfer) implements Message {}

  /// RequestVote response, the response to [AskVote].
  ///
  /// @param term for a granted pre-vote the term of the request, otherwise the voter's own
  record Vote(long term, boolean granted, boolean pre) implements Message {}

  /// AppendEntries: entries for the follower's log (§5.3). Without entries it is a probe for the
  /// point where the logs agree.
  ///
  /// @param previous position right before `entries` in the leader's log (prevLogIndex,
  ///     prevLogTerm)
  /// @param entries consecutive entries, possibly none
  /// @param commit the leader's commit index (leaderCommit), which may lie beyond these entries;
  ///     the follower limits it itself (rule L2)
  record Replicate(
      long term, long session, Position previous, List<Entry> entries, long commit, long sentAt)
      implements Message {
    /// Throws [IllegalArgumentException] unless the entries follow `previous` without gaps, and
    /// their terms neither decrease nor exceed the message's term.
    public Replicate {
      long index = previous.index();
      long last = previous.term();
      for (Entry entry : entries) {
        index++;
        if (entry.index() != index || entry.term() < last || entry.term() > term) {
          throw new IllegalArgumentException(entry + " after " + last + " in term " + term);
        }
        last = entry.term();
      }
    }
  }

  /// AppendEntries response, success: the follower durably holds the leader's log up to `matched`.
  /// That is the end of what the request covered, never the follower's last index (rule L3).
  record Replicated(long term, long session, long matched, long sentAt) implements Message {}

  /// AppendEntries response, failure: the follower's log does not contain the previous position.
  ///
  /// @param previous index of the request's previous position. 0 in the response to a heartbeat:
  ///     since the follower's start, no request of this term has confirmed the end of its log, so
  ///     it cannot tell what is committed
  /// @param hint the follower's last position at or before `previous` that may agree with the
  ///     leader's log
  record Conflict(long term, long session, long previous, Position hint) implements Message {}

  /// Heartbeat: the leader is alive. It proves nothing about the log.
  ///
  /// @param round number of the latest ReadIndex round
  record Heartbeat(long term, long session, long commit, long round, long sentAt)
      implements Message {}

  /// The response to [Heartbeat]. It acknowledges no entries (rule L3).
  record HeartbeatAck(long term, long session, long round, long sentAt) implements Message {}

  /// The response to a leader with a stale term: the sender knows a newer term.
  record Outdated(long term) implements Message {}

  /// TimeoutNow: the leader transfers its leadership, and asks the receiver to start an election at
  /// once (thesis §3.10).
  record CampaignNow(long term) implements Message {}

  /// InstallSnapshot, first step: the receiver needs entries that the leader's log no longer holds,
  /// and can fetch this snapshot instead. The host creates this message, since it has the file.
  ///
  /// @param bytes length of the file
  /// @param fingerprint the fingerprint of its contents: two files with the same position and
  ///     fingerprint are equal, even if different nodes wrote them
  record OfferSnapshot(long term, long session, SnapshotPoint point, long bytes, long fingerprint)
      implements Message {}

  /// The sender has a new disk and asks whether the cluster knows it. The initial members of a new
  /// cluster also report which disks they have heard of.
  ///
  /// @param term not a term: the fingerprint of the backup that an initial member was restored
  ///     from, and otherwise 0. With `founded`, a fingerprint of the sender's log and term, or 0.
  ///     Earlier releases ignore it
  /// @param incarnation the random number of the sender's disk. With `founded`, `heard` contains
  ///     that, and this is a fingerprint of the list that the sender responds to
  /// @param heard incarnations of the initial members that the sender knows, with its own; empty if
  ///     it joins an existing cluster. A member that is recorded with a wrong disk names that disk
  /// @param founded whether the cluster is bootstrapped, in which case `heard` is final
  /// @param address configured address of the sender; may be empty
  record Introduce(
      long term, long incarnation, SortedMap<Integer, Long> heard, boolean founded, String address)
      implements Message {
    /// Makes an unmodifiable copy of `heard`.
    public Introduce {
      heard = Collections.unmodifiableSortedMap(new TreeMap<>(heard));
    }
  }

  /// The response to [Introduce] by a member of the cluster.
  ///
  /// @param incarnation the incarnation from the request
  /// @param member whether the committed configuration contains the asking node with that
  ///     incarnation
  record Recognize(long term, long incarnation, boolean member) implements Message {}

  /// The receiver asked for votes, but the configuration committed at `index` does not contain it.
  /// It can stop asking.
  record NotMember(long term, long index) implements Message {}

  /// InstallSnapshot, second step: the transfer of the file between two hosts. The core does not
  /// see these messages. The receiver asks for one chunk after the other, so it can resume an
  /// interrupted transfer and never gets more than it can write.
  sealed interface Transfer extends Message {

    /// Asks for a chunk of the offered file.
    ///
    /// @param length the maximum number of bytes to send
    record Ask(
        long term, long session, Position position, long fingerprint, long offset, int length)
        implements Transfer {}

    /// A chunk of the file.
    record Piece(long term, Position position, long fingerprint, long offset, byte[] bytes)
        implements Transfer {}

    /// Either side ends the transfer: the file no longer exists, there is no disk space for it, or
    /// it is complete.
    record End(long term, long session, Position position, boolean complete, String reason)
        implements Transfer {}
  }

  /// Requests that a node forwards to the leader, and their responses. The hosts exchange them
  /// without involving the core. `call` is the request id that the forwarding node assigned.
  sealed interface Forward extends Message {

    /// The request id that the forwarding node assigned.
    long call();

    /// Asks the leader to replicate a command. The response is [Appended] or [Refused].
    ///
    /// @param timeoutNanos how much longer the caller waits
    record Propose(long term, long call, long timeoutNanos, byte[] command) implements Forward {}

    /// The command is in the leader's log at this position; it is committed there or never. It
    /// precedes everything that tells the receiver that the entry is committed.
    record Appended(long term, long call, Position position) implements Forward {}

    /// Asks the leader for a read index (thesis §6.4). The response is [ReadIndex] or [Refused].
    ///
    /// @param term the sender's term at a moment after all reads of this request began. The leader
    ///     may count it toward the quorum that confirms them
    /// @param timeoutNanos how much longer the callers wait
    record AskReadIndex(long term, long call, long timeoutNanos) implements Forward {}

    /// A quorum has confirmed the leader since the reads began. A node may serve them once it
    /// has applied this index.
    record ReadIndex(long term, long call, long index) implements Forward {}

    /// The leader rejected the request and wrote nothing.
    ///
    /// @param limit the limit that is reached; empty if the receiver is not the leader, or is too
    ///     late
    /// @param full id of the node whose state is full, or 0
    /// @param usedBytes the size of that node's state; 0 if no node is full
    /// @param limitBytes that node's quota, or the maximum command size; otherwise 0
    record Refused(long term, long call, String limit, int full, long usedBytes, long limitBytes)
        implements Forward {}
  }
}
