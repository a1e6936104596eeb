package dengine.raft;

import java.util.List;
import java.util.Optional;

/// The output of the core: everything that it asks of its host.
///
/// The host may carry out effects at any speed. [Persist]s keep their order, and so do [Apply]s and
/// [Install]s. [Send]s to the same peer should keep theirs; reordering them costs speed, not
/// safety. Otherwise any order is fine: the core itself holds back each vote and acknowledgement
/// until [Event.Persisted] covers what it promises.
public sealed interface Effect {

  /// Write one atomic change of term, vote and log: it becomes durable as a whole or not at all.
  ///
  /// @param sequence increases by one with each Persist
  /// @param hardState the new term and vote, if they changed
  /// @param truncateFrom drop the entries from this index on before appending; 0 for none
  /// @param entries consecutive entries to append right after the end of the (truncated) log
  /// @param reset drop the whole log first: it continues right after the position of this snapshot,
  ///     whose file is durable (rules C1, C5)
  record Persist(
      long sequence,
      Optional<HardState> hardState,
      long truncateFrom,
      List<Entry> entries,
      Optional<SnapshotPoint> reset)
      implements Effect {

    /// A change without a reset of the log.
    public Persist(
        long sequence, Optional<HardState> hardState, long truncateFrom, List<Entry> entries) {
      this(sequence, hardState, truncateFrom, entries, Optional.empty());
    }
  }

  /// Send a message to a peer. The message may get lost.
  record Send(int to, Message message) implements Effect {}

  /// Apply these entries to the state machine, in order: they are committed, and durable on this
  /// node. The entries are consecutive across effects.
  record Apply(List<Entry> entries) implements Effect {}

  /// Read entries from the durable log: from `from` up to at most `upTo`, at most `maxBytes` but at
  /// least one entry. The response is [Event.EntriesRead].
  ///
  /// @param reader the peer that needs the entries, or [Raft#APPLIER]; it comes back in the
  ///     response
  record ReadEntries(int reader, long from, long upTo, long maxBytes) implements Effect {}

  /// Serve these reads as soon as the state machine has applied `index`, their read index.
  record ServeReads(List<Ticket> tickets, long index) implements Effect {}

  /// A proposal was appended to the leader's log at this position; it is committed there or never.
  /// Also the response to a successful [Event.TransferAsked] or [Event.MembershipAsked].
  record Accept(Ticket ticket, Position position) implements Effect {}

  /// The request was rejected. Nothing of it is in the log.
  record Refuse(Ticket ticket, Refusal refusal) implements Effect {}

  /// The term, the role of this node, or the leader that it knows has changed.
  record Announce(RoleChange change) implements Effect {}

  /// The effective configuration has changed because an entry was appended or truncated, or a
  /// configuration has been committed.
  ///
  /// @param index index of its entry; 0 for the initial configuration
  /// @param committed whether it is committed, and can no longer be truncated
  record Configured(long index, Membership membership, boolean committed) implements Effect {}

  /// Compact the log: a snapshot covers it up to this position. The host may keep more. The core
  /// reads only later entries from now on.
  record Compact(Position upTo) implements Effect {}

  /// Send a snapshot to a peer: offer it the newest one ([Message.OfferSnapshot] with this term and
  /// session), send the chunks that the peer asks for, and report the end with
  /// [Event.SnapshotSent]. A later effect for the same peer replaces this one.
  record SendSnapshot(int to, long term, long session) implements Effect {}

  /// Fetch the offered snapshot; the response is [Event.SnapshotFetched] or [Event.FetchFailed]. A
  /// later effect replaces this one. If it is for the same file, the transfer continues from the
  /// new sender.
  record FetchSnapshot(int from, Message.OfferSnapshot offer) implements Effect {}

  /// Install the newest snapshot into the state machine: after all entries of earlier [Apply]s and
  /// before those of later ones. The response is [Event.Installed].
  record Install(SnapshotPoint point) implements Effect {}

  /// Bootstrap the cluster: write the initial configuration to disk. The response is
  /// [Event.Founded].
  ///
  /// On a restored node that restarted during the bootstrap, the configuration may list an earlier
  /// incarnation of this node. The host first stores that as the incarnation of its disk.
  record Found(Membership membership) implements Effect {}

  /// An invariant is broken or the log failed, and the node must stop. Later requests are rejected.
  record Fatal(Throwable cause) implements Effect {}
}
