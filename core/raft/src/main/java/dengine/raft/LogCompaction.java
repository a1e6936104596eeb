package dengine.raft;

import java.util.Optional;

/// Log compaction by snapshots (§7; thesis chapter 5): which entries may be dropped, and how a
/// follower that needs dropped entries catches up by a snapshot (InstallSnapshot).
final class LogCompaction {

  private static final long DEFAULT_MAX_DEFERRED_BYTES = 1L << 30;

  /// A follower is expected to install a snapshot at 5 MB/s or more.
  private static final long MAX_INSTALL_NANOS_PER_BYTE = 200;

  private final RaftState state;
  private final FollowerLogic followerLogic;
  private final ApplyQueue applyQueue;

  /// Entries up to here are covered by a snapshot, and the host does not want to keep them. 0 for
  /// none.
  private long compactableTo;

  /// Once the log has grown by this much, compaction no longer waits for peers that are being sent
  /// a snapshot: they may receive it more slowly than the log grows. They get a newer one then.
  private long maxDeferredBytes = DEFAULT_MAX_DEFERRED_BYTES;

  /// [ApplyQueue#totalBytes] when compaction began to wait for a peer; -1 while it does not wait.
  private long deferredAt = -1;

  /// A snapshot that has arrived, and waits until the log that it replaces is no longer being read.
  private Optional<SnapshotPoint> fetched = Optional.empty();

  /// The latest offer that this node accepted, and the leader that made it.
  private Optional<Message.OfferSnapshot> offer = Optional.empty();

  private int offeredBy;

  /// Index of the snapshot that the state machine is installing; 0 for none.
  private long installing;

  LogCompaction(RaftState state, FollowerLogic followerLogic, ApplyQueue applyQueue) {
    this.state = state;
    this.followerLogic = followerLogic;
    this.applyQueue = applyQueue;
  }

  /// Whether the state machine is installing a snapshot. Until it is done this node does not
  /// campaign.
  boolean isInstalling() {
    return installing > 0;
  }

  void onSnapshotTaken(SnapshotPoint point, long keepFrom) {
    Position position = point.position();
    // After a repair, the state can be ahead of the commit index.
    boolean inLog =
        position.index() >= state.log().base().index() && position.index() <= state.commit();
    Invariant.check(
        !inLog || state.log().holds(position),
        "snapshot %d has term %d, unlike the committed entry",
        position.index(),
        position.term());
    long covered = Math.min(point.position().index(), state.applied());
    compactableTo = Math.max(compactableTo, Math.min(covered, keepFrom - 1));
  }

  void limitDeferral(long bytes) {
    maxDeferredBytes = bytes;
  }

  /// Installs and compacts as soon as nothing stands in the way any more. Called after every event.
  void afterEvent() {
    install();
    compact();
  }

  /// Entries stay while the disk reads them for a peer, and while a peer is being sent a snapshot:
  /// the entries after the snapshot must stay until the peer has them, or it would need the
  /// next snapshot, and so on (rule C7). But they do not stay indefinitely.
  private void compact() {
    long upTo = Math.min(compactableTo, state.firstReadForPeers() - 1);
    if (upTo <= state.log().base().index()) {
      return;
    }
    if (isNeededByPeer(upTo)) {
      deferredAt = deferredAt < 0 ? applyQueue.totalBytes() : deferredAt;
      if (applyQueue.totalBytes() - deferredAt < maxDeferredBytes) {
        return;
      }
    }
    // A pending read permits only a part. Restarting the limit then would let a slow peer hold the
    // log indefinitely.
    if (upTo == compactableTo) {
      deferredAt = -1;
    }
    Position position = new Position(upTo, state.log().termAt(upTo));
    state.log().compactTo(upTo);
    state.emit(new Effect.Compact(position));
  }

  private boolean isNeededByPeer(long upTo) {
    long timeout = state.options().electionTimeout().toNanos();
    // The host sets the limit to at least the size of the snapshot.
    long install = (long) ((double) maxDeferredBytes * MAX_INSTALL_NANOS_PER_BYTE);
    return state.role() instanceof Role.Leader leader
        && leader.peers.values().stream()
            .anyMatch(peer -> peer.needsLogAfterSnapshot(upTo, state.now(), timeout, install));
  }

  /// The leader of this term offers a snapshot.
  void onOffer(int from, Message.OfferSnapshot message) {
    Position position = message.point().position();
    if (contradictsCommitted(position)) {
      throw new IllegalStateException(
          ("leader of term %d contradicts the committed entry %d with its snapshot at %s (rule L5):"
                  + " a majority has lost writes that this node has. Keep a copy of its data"
                  + " directory, and start it with an empty one")
              .formatted(message.term(), position.index(), position));
    }
    if (position.index() <= state.commit() || state.log().holds(position)) {
      acknowledge(from, message, position.index());
      return;
    }
    offeredBy = from;
    offer = Optional.of(message);
    state.emit(new Effect.FetchSnapshot(from, message));
  }

  /// Acknowledging such a snapshot would claim that two different logs are equal.
  private boolean contradictsCommitted(Position position) {
    Position base = state.log().base();
    return position.index() < base.index()
        ? position.term() > base.term()
        : position.index() <= state.commit() && !state.log().holds(position);
  }

  /// The log equals the leader's as far as the snapshot reaches: either that part was committed
  /// here, or the snapshot's last entry is also here, and everything in a snapshot is committed.
  private void acknowledge(int from, Message.OfferSnapshot message, long index) {
    followerLogic.recordMatch(index);
    state.commitTo(index);
    state
        .durability()
        .sendWhenDurable(
            from, new Message.Replicated(message.term(), message.session(), index, Message.NEVER));
  }

  void onSnapshotFetched(SnapshotPoint point) {
    fetched = Optional.of(point);
  }

  void onFetchFailed(Position position) {
    if (offer.isPresent() && offer.get().point().position().equals(position)) {
      offer = Optional.empty();
    }
  }

  private void install() {
    if (fetched.isEmpty() || state.isReadingForPeers() || applyQueue.isReading()) {
      return;
    }
    SnapshotPoint point = fetched.get();
    fetched = Optional.empty();
    // Rule C3: never go back. And a log that already contains the snapshot's position stays.
    if (point.position().index() > state.commit() && !state.log().holds(point.position())) {
      if (state.role() instanceof Role.Leader) {
        throw new IllegalStateException(
            "this node leads without the committed entry at " + point.position());
      }
      long index = point.position().index();
      state.reset(point, applyQueue.handedOut());
      applyQueue.skipTo(index);
      compactableTo = 0;
      deferredAt = -1;
      installing = index;
      state.emit(new Effect.Install(point));
    }
    respondToOffer(point);
  }

  private void respondToOffer(SnapshotPoint point) {
    if (offer.isEmpty()) {
      return;
    }
    Message.OfferSnapshot accepted = offer.get();
    offer = Optional.empty();
    if (accepted.term() == state.term()
        && state.role().leader() == offeredBy
        && accepted.point().position().equals(point.position())) {
      acknowledge(offeredBy, accepted, point.position().index());
    }
  }

  void onInstalled(long index) {
    applyQueue.onInstalled(index);
    if (index >= installing) {
      installing = 0;
    }
  }
}
