package dengine.raft;

import java.util.ArrayDeque;

/// A leader's view of the log of one peer, and the window of in-flight requests to it.
///
/// Invariant: `match < next`; the entries between them are in flight.
final class Progress {

  /// How the leader sends to the peer; the names are those of etcd-raft.
  private enum State {
    /// The leader does not know yet where the two logs agree: one request in flight at a time.
    PROBE,
    /// The leader sends ahead, as if everything arrived, within a window of messages and bytes.
    REPLICATE,
    /// The peer needs entries that the log no longer holds. The leader sends nothing but a snapshot
    /// until the host reports that the transfer has ended, well or not (rule C7).
    SNAPSHOT
  }

  /// After so many snapshots in a row without success the log is no longer kept for the peer.
  private static final int MAX_FAILED_SNAPSHOTS = 3;

  /// How long the log is kept for a peer that falls silent during a snapshot transfer, in election
  /// timeouts: long enough for a restart. Without the log the part it has received would be
  /// useless.
  private static final int MAX_SILENT_TIMEOUTS = 10;

  private record Sent(long lastIndex, int bytes) {}

  private final int peer;
  private final long session;
  private final long incarnation;
  private final ArrayDeque<Sent> inflight = new ArrayDeque<>();
  private State state = State.PROBE;
  private long inflightBytes;
  private long match;
  private long next;
  private boolean awaitingProbeResponse;
  private long readingFrom;
  private long lastSentAt;
  private long lastContact;
  private long leaseFrom = Long.MIN_VALUE / 2;
  private long round;
  private long sentCommit;
  private int failedSnapshots;

  /// Whether the peer has needed a snapshot, and has not reached the commit index since.
  private boolean isCatchingUp;

  /// When the peer last acknowledged new entries.
  private long advancedAt;

  private long catchUpTarget;
  private long catchUpSince;
  private boolean caughtUpQuickly;

  /// @param incarnation that of the peer's disk, 0 if not known
  Progress(int peer, long incarnation, long session, long next, long now) {
    this.peer = peer;
    this.incarnation = incarnation;
    this.session = session;
    this.next = next;
    this.catchUpTarget = next - 1;
    this.catchUpSince = now;
    // A new peer counts as just heard from; otherwise check-quorum would depose its leader (rule
    // M9).
    this.lastContact = now;
    this.lastSentAt = now;
  }

  int peer() {
    return peer;
  }

  long session() {
    return session;
  }

  /// The incarnation of the peer's disk. What is known about one disk says nothing about another.
  long incarnation() {
    return incarnation;
  }

  /// The match index: the peer durably holds the leader's log up to here.
  long match() {
    return match;
  }

  /// The next index to send.
  long next() {
    return next;
  }

  boolean isReplicating() {
    return state == State.REPLICATE;
  }

  boolean isAwaitingSnapshot() {
    return state == State.SNAPSHOT;
  }

  /// The log no longer holds what the peer needs next.
  void awaitSnapshot() {
    probeFrom(match + 1);
    state = State.SNAPSHOT;
    isCatchingUp = true;
  }

  /// The peer holds every committed entry.
  void caughtUp() {
    isCatchingUp = false;
  }

  /// Rule C8: the transfer has ended, and whether or not the peer has the snapshot now, a probe
  /// finds out what it needs. The probe waits until the leader hears from the peer: a peer that is
  /// gone would otherwise be sent one snapshot after the other.
  void snapshotSent() {
    probeFrom(match + 1);
    awaitingProbeResponse = true;
    failedSnapshots++;
  }

  /// Whether the log must keep the entries after the snapshot for this peer (rule C7). Not if the
  /// peer is gone, has stalled or has failed to take several snapshots: the log would keep growing.
  ///
  /// @param upTo the last entry that would be dropped
  /// @param installNanos how long the peer may take to install its snapshot. It stops accepting
  ///     entries meanwhile, once they fill its memory
  boolean needsLogAfterSnapshot(long upTo, long now, long electionTimeout, long installNanos) {
    long patience = MAX_SILENT_TIMEOUTS * electionTimeout;
    boolean takesEntries =
        isCatchingUp && match < upTo && now - advancedAt - patience < installNanos;
    return (isAwaitingSnapshot() || failedSnapshots > 0 || takesEntries)
        && failedSnapshots < MAX_FAILED_SNAPSHOTS
        && now - lastContact < patience;
  }

  /// Measures how quickly a learner catches up (thesis §4.2.1). A round ends when the learner holds
  /// everything that was in the log when the round began; it is quick if it took no longer than an
  /// election timeout.
  void measureCatchUp(long lastIndex, long now, long electionTimeout) {
    if (match >= catchUpTarget && isReplicating()) {
      caughtUpQuickly = now - catchUpSince <= electionTimeout;
      catchUpTarget = lastIndex;
      catchUpSince = now;
    } else if (now - catchUpSince > electionTimeout) {
      caughtUpQuickly = false;
    }
  }

  /// Whether the last catch-up round was quick, and the peer still responds.
  boolean isKeepingUp(long now, long electionTimeout) {
    return caughtUpQuickly && isReplicating() && now - lastContact < electionTimeout;
  }

  boolean isReading() {
    return readingFrom > 0;
  }

  boolean isReadingFrom(long index) {
    return readingFrom == index;
  }

  /// The disk is reading the entries from `index` on, to be sent to this peer.
  void readingFrom(long index) {
    readingFrom = index;
  }

  void readingDone() {
    readingFrom = 0;
  }

  /// Time of the peer's last response; for check-quorum.
  long lastContact() {
    return lastContact;
  }

  /// The latest send time of a request that the peer responded to; for the lease.
  long leaseFrom() {
    return leaseFrom;
  }

  /// The latest ReadIndex round that the peer confirmed.
  long round() {
    return round;
  }

  /// The latest commit index that was sent to the peer.
  long sentCommit() {
    return sentCommit;
  }

  long lastSentAt() {
    return lastSentAt;
  }

  boolean isAwaitingResponse() {
    return switch (state) {
      case PROBE -> awaitingProbeResponse;
      case REPLICATE -> !inflight.isEmpty();
      case SNAPSHOT -> false;
    };
  }

  boolean mayProbe() {
    return state == State.PROBE && !awaitingProbeResponse;
  }

  boolean windowIsFull(RaftOptions options) {
    return inflight.size() >= options.maxInflightMessages()
        || inflightBytes >= options.maxInflightBytes();
  }

  void responseReceived(long now) {
    lastContact = now;
  }

  void renewLease(long sentAt) {
    leaseFrom = Math.max(leaseFrom, sentAt);
  }

  void confirmRound(long confirmed) {
    round = Math.max(round, confirmed);
  }

  void requestSent(long commit, long now) {
    sentCommit = Math.max(sentCommit, commit);
    lastSentAt = now;
  }

  void probeSent() {
    awaitingProbeResponse = true;
  }

  /// The response to the probe may be lost: another one may be sent.
  void allowProbe() {
    awaitingProbeResponse = false;
  }

  void entriesSent(long lastIndex, int bytes) {
    inflight.add(new Sent(lastIndex, bytes));
    inflightBytes += bytes;
    next = lastIndex + 1;
  }

  /// The peer durably holds everything up to `matched`.
  void acknowledged(long matched, long now) {
    if (matched > match) {
      advancedAt = now;
    }
    match = Math.max(match, matched);
    next = Math.max(next, match + 1);
    awaitingProbeResponse = false;
    failedSnapshots = 0;
    state = State.REPLICATE;
    while (!inflight.isEmpty() && inflight.peek().lastIndex <= match) {
      inflightBytes -= inflight.remove().bytes;
    }
  }

  /// Whether a conflict at `previous` is out of date (rule L7): it responds to a request that newer
  /// ones have overtaken. Followed, it would move `next` below what is known to match.
  boolean isStaleConflict(long previous) {
    return previous <= match
        || switch (state) {
          case PROBE -> previous != next - 1;
          case REPLICATE -> previous >= next;
          case SNAPSHOT -> true;
        };
  }

  /// The peer does not know that its log matches, because it has restarted. What was in flight may
  /// be lost. In state PROBE the next probe reaches it anyway.
  void peerRestarted() {
    if (isReplicating()) {
      probeFrom(match + 1);
    }
  }

  /// The connection broke, so what was in flight is lost. A probe keeps its position: it is still
  /// the best guess of where the logs agree, while starting at `match` could send everything again.
  /// The next one waits until the leader hears from the peer, or each write would read the log for
  /// a dead peer.
  void disconnected() {
    if (isReplicating()) {
      probeFrom(match + 1);
    }
  }

  /// Searches again for the point where the logs agree, beginning at `from`.
  void probeFrom(long from) {
    state = State.PROBE;
    awaitingProbeResponse = false;
    inflight.clear();
    inflightBytes = 0;
    next = Math.max(from, match + 1);
  }
}
