package dengine.engine.snapshot;

import dengine.api.log.SafeLogger;
import dengine.engine.NodeStatus;
import dengine.engine.SnapshotOptions;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.raft.Effect;
import dengine.raft.Event;
import dengine.raft.Message;
import dengine.raft.Position;
import java.lang.System.Logger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Offers snapshots to peers and sends them the chunks that they request. Serves a few peers at a
/// time while the others wait. Runs on the worker of [SnapshotTransfers].
///
/// Every transfer ends with [Event.SnapshotSent], even a failed one (rule C8): otherwise the leader
/// would wait forever.
final class SnapshotSender {

  private static final Logger LOG = SafeLogger.of(SnapshotSender.class.getName());

  /// Shortest and longest wait before a failed transfer to a peer is tried again.
  private static final long FIRST_WAIT = 100_000_000L;

  private static final long LAST_WAIT = 60_000_000_000L;

  /// Chunks sent before the worker handles new messages.
  private static final int CHUNKS_PER_TURN = 16;

  private final SnapshotContext node;
  private final Transport transport;
  private final LongSupplier logBase;
  private final TokenBucket tokens;
  private final int chunkBytes;
  private final Map<Integer, OutgoingSnapshot> active = new LinkedHashMap<>();
  private final Map<Integer, Effect.SendSnapshot> waiting = new LinkedHashMap<>();
  private final Map<Integer, Backoff> backoffs = new HashMap<>();

  /// Per peer the snapshot that it has received partly.
  private final Map<Integer, Position> interrupted = new HashMap<>();

  /// The peers that cannot restore this node's own format, until they have received a snapshot.
  private final Set<Integer> needPortable = new HashSet<>();

  private final Supplier<CompletableFuture<Snapshot>> takePortable;

  /// The requested portable snapshot, until a transfer takes it over. It is opened as soon as it is
  /// finished, because the next snapshot may delete it.
  private @Nullable CompletableFuture<SnapshotStore.Reading> portable;

  /// @param logBase index right before the log's first entry
  /// @param takePortable takes a snapshot that every state machine can restore
  SnapshotSender(
      SnapshotContext node,
      Transport transport,
      LongSupplier logBase,
      Supplier<CompletableFuture<Snapshot>> takePortable) {
    this.takePortable = takePortable;
    this.node = node;
    this.transport = transport;
    this.logBase = logBase;
    this.tokens = new TokenBucket(node.options().transferBytesPerSecond(), node.clock().nanoTime());
    this.chunkBytes = chunkBytes(node.options());
  }

  /// A peer needs a snapshot. The latest request of a peer counts; a transfer in progress
  /// continues.
  void send(Effect.SendSnapshot send) {
    OutgoingSnapshot transfer = active.get(send.to());
    if (transfer == null) {
      waiting.put(send.to(), send);
    } else if (transfer.position().index() >= logBase.getAsLong()) {
      transfer.renew(send, node.clock().nanoTime());
    } else { // rule C7: the log does not reach back to that snapshot any more
      end(transfer);
      waiting.put(send.to(), send);
    }
  }

  /// As [#send], but never takes the place of a transfer that the core is waiting for.
  void sendUnlessBusy(Effect.SendSnapshot send) {
    if (!active.containsKey(send.to())) {
      waiting.putIfAbsent(send.to(), send);
    }
  }

  void asked(int from, Message.Transfer.Ask ask) {
    OutgoingSnapshot transfer = active.get(from);
    if (transfer == null || !transfer.is(ask.position(), ask.fingerprint())) {
      transport.send(
          from,
          new Message.Transfer.End(
              ask.term(), ask.session(), ask.position(), false, "the snapshot is not being sent"));
      return;
    }
    transfer.asked(ask, node.clock().nanoTime());
  }

  /// The receiver has ended the transfer.
  void ended(int from, Message.Transfer.End end) {
    OutgoingSnapshot transfer = active.get(from);
    if (transfer == null || !transfer.position().equals(end.position())) {
      return;
    }
    if (end.complete()) {
      node.counters().sent.increment();
      interrupted.remove(from);
      needPortable.remove(from);
      backoffs.remove(from);
      log(Logger.Level.INFO, "snapshot-sent", transfer, "complete");
      end(transfer);
      report(transfer.effect());
    } else if (end.reason().startsWith(SnapshotReceiver.OTHER_FORMAT) && needPortable.add(from)) {
      log(Logger.Level.INFO, "snapshot-converting", transfer, end.reason());
      end(transfer);
      waiting.put(from, transfer.effect());
    } else {
      if (transfer.isFullySent() || end.reason().startsWith(SnapshotReceiver.CORRUPT)) {
        // The bytes are sent as they are on disk, and may be corrupt there.
        node.unreadable().suspect(transfer.position());
      }
      backOff(from);
      fail(transfer, end.reason());
    }
  }

  /// A peer that acknowledges the entries of a snapshot without requesting a chunk does not need
  /// it, and will never end the transfer.
  void acknowledged(int from, Message.Replicated ack) {
    OutgoingSnapshot transfer = active.get(from);
    if (transfer != null
        && !transfer.wasRequested()
        && transfer.effect().equals(new Effect.SendSnapshot(from, ack.term(), ack.session()))
        && transfer.position().index() <= ack.matched()) {
      needPortable.remove(from);
      end(transfer);
      report(transfer.effect());
    }
  }

  /// Does all due work: ends silent transfers, starts waiting ones, repeats offers, sends chunks.
  /// Returns the time of the next check, which is in the past if there is more to do at once.
  long work(long now) {
    for (OutgoingSnapshot transfer : List.copyOf(active.values())) {
      if (transfer.isIdle(now, node.options().idleTimeout().toNanos())) {
        fail(transfer, "the peer is not responding");
      }
    }
    begin(now);
    offer(now);
    long more = sendChunks(now);
    return Math.min(more, due(now));
  }

  List<NodeStatus.Transfer> status() {
    List<NodeStatus.Transfer> all = new ArrayList<>();
    active.values().forEach(transfer -> all.add(transfer.status()));
    return all;
  }

  void close() {
    List.copyOf(active.values()).forEach(this::end);
    waiting.clear();
    if (portable != null) {
      var unused = portable.thenAccept(SnapshotStore.Reading::close);
      portable = null;
    }
  }

  /// At a low rate, chunks are so small that every peer receives one within its timeout: a slow
  /// transfer must not fail.
  private static int chunkBytes(SnapshotOptions options) {
    if (options.transferBytesPerSecond() == 0) {
      return options.pieceBytes();
    }
    double perTurn =
        options.transferBytesPerSecond() * (options.pieceTimeout().toNanos() / 1e9) / 2;
    double share = perTurn / options.concurrentSends();
    return (int) Math.max(1, Math.min(options.pieceBytes(), share));
  }

  private void begin(long now) {
    for (Effect.SendSnapshot send : List.copyOf(waiting.values())) {
      if (active.size() < node.options().concurrentSends() && startsAt(send.to(), now) - now <= 0) {
        waiting.remove(send.to());
        begin(send, now);
      }
    }
  }

  /// When to try to start a waiting transfer.
  private long startsAt(int peer, long now) {
    if (needPortable.contains(peer) && portable != null && !portable.isDone()) {
      return now + FIRST_WAIT;
    }
    Backoff backoff = backoffs.get(peer);
    return backoff == null ? now : backoff.until(now);
  }

  private void begin(Effect.SendSnapshot send, long now) {
    try {
      SnapshotStore.Reading file = openFor(send.to());
      if (file == null) {
        waiting.put(send.to(), send);
        return;
      }
      long offerAfter = node.options().pieceTimeout().toNanos();
      active.put(send.to(), new OutgoingSnapshot(send, file.snapshot(), file, offerAfter, now));
    } catch (Throwable failure) {
      LOG.log(
          Logger.Level.WARNING,
          () -> "node=%d event=snapshot-unreadable peer=%d".formatted(node.id(), send.to()),
          failure);
      node.counters().transfersFailed.increment();
      backOff(send.to());
      report(send);
    }
  }

  /// Returns null if the peer has to wait for a portable snapshot.
  private SnapshotStore.@Nullable Reading openFor(int peer) {
    CompletableFuture<SnapshotStore.Reading> requested = portable;
    SnapshotStore.Reading file;
    if (needPortable.contains(peer) && requested != null) {
      if (!requested.isDone()) {
        return null;
      }
      portable = null;
      file = requested.join();
    } else {
      file = open(choose(peer).point().position());
    }
    if (!needPortable.contains(peer) || !SnapshotCost.isNative(file)) {
      return file;
    }
    file.close();
    interrupted.remove(peer);
    if (requested != null) {
      backOff(peer); // this node has yet to restore a native snapshot that it has received
    }
    portable = takePortable.get().thenApply(taken -> open(taken.point().position()));
    return null;
  }

  private SnapshotStore.Reading open(Position position) {
    try {
      return node.store().open(position);
    } catch (StorageException failure) {
      node.unreadable().add(position);
      throw failure;
    }
  }

  /// The newest snapshot, or the one that the peer has received partly, if the log continues after
  /// it (rule C7).
  private Snapshot choose(int peer) {
    List<Snapshot> all = node.store().list();
    Position part = interrupted.get(peer);
    for (Snapshot snapshot : all) {
      Position position = snapshot.point().position();
      if (position.equals(part)
          && position.index() >= logBase.getAsLong()
          && !node.unreadable().contains(position)) {
        return snapshot;
      }
    }
    if (all.isEmpty()) {
      throw new IllegalStateException("a peer needs a snapshot, but there is none");
    }
    return all.getLast();
  }

  private void offer(long now) {
    for (int peer : List.copyOf(active.keySet())) {
      OutgoingSnapshot transfer = active.get(peer);
      if (transfer != null && transfer.mustOffer(now) && isOutdated(transfer)) {
        end(transfer);
        begin(transfer.effect(), now);
        transfer = active.get(peer);
      }
      if (transfer != null && transfer.mustOffer(now)) {
        transport.send(peer, transfer.offer(now));
      }
    }
  }

  /// Whether the peer has requested nothing of this snapshot yet, and the log does not reach back
  /// to it any more (rule C7): a peer that was unreachable for a while would receive all of it, and
  /// then need another one.
  private boolean isOutdated(OutgoingSnapshot transfer) {
    return !transfer.wasRequested() && transfer.position().index() < logBase.getAsLong();
  }

  /// The time of the next work if no message arrives.
  private long due(long now) {
    long due = Long.MAX_VALUE;
    for (OutgoingSnapshot transfer : active.values()) {
      due = Math.min(due, transfer.due(node.options().idleTimeout().toNanos()));
    }
    if (active.size() < node.options().concurrentSends()) {
      for (int peer : waiting.keySet()) {
        due = Math.min(due, startsAt(peer, now));
      }
    }
    return due;
  }

  /// Sends one chunk to each peer in turn.
  private long sendChunks(long now) {
    int sent = 0;
    boolean more = true;
    while (more) {
      more = false;
      for (OutgoingSnapshot transfer : List.copyOf(active.values())) {
        if (transfer.hasAsks()) {
          if (!tokens.isOpen(now)) {
            return tokens.due(now);
          }
          if (sent == CHUNKS_PER_TURN) {
            return now;
          }
          sendChunk(transfer);
          sent++;
          more |= transfer.hasAsks();
        }
      }
    }
    return Long.MAX_VALUE;
  }

  private void sendChunk(OutgoingSnapshot transfer) {
    try {
      Message.Transfer.Piece chunk = transfer.nextChunk(chunkBytes, node.clock().nanoTime());
      tokens.pass(chunk.bytes().length);
      node.counters().bytesSent.add(chunk.bytes().length);
      transport.send(transfer.peer(), chunk);
    } catch (Throwable failure) {
      Effect.SendSnapshot effect = transfer.effect();
      String reason = failure.toString();
      if (failure instanceof StorageException) {
        node.unreadable().suspect(transfer.position());
      }
      transport.send(
          transfer.peer(),
          new Message.Transfer.End(
              effect.term(), effect.session(), transfer.position(), false, reason));
      backOff(transfer.peer());
      fail(transfer, reason);
    }
  }

  /// Ends a transfer that may be resumed later.
  private void fail(OutgoingSnapshot transfer, String why) {
    node.counters().transfersFailed.increment();
    log(Logger.Level.WARNING, "snapshot-not-sent", transfer, why);
    if (transfer.wasRequested()) {
      interrupted.put(transfer.peer(), transfer.position());
    } else {
      needPortable.remove(transfer.peer()); // a peer that is gone is not worth another conversion
    }
    end(transfer);
    report(transfer.effect());
  }

  private void backOff(int peer) {
    backoffs
        .computeIfAbsent(peer, unused -> new Backoff(FIRST_WAIT, LAST_WAIT))
        .failed(node.clock().nanoTime());
  }

  private void end(OutgoingSnapshot transfer) {
    active.remove(transfer.peer());
    try {
      transfer.close();
    } catch (RuntimeException failure) {
      log(Logger.Level.WARNING, "close-failed", transfer, failure.toString());
    }
  }

  private void report(Effect.SendSnapshot effect) {
    node.loop().post(new Event.SnapshotSent(effect.to(), effect.session()), false);
  }

  private void log(Logger.Level level, String event, OutgoingSnapshot transfer, String detail) {
    LOG.log(
        level,
        () ->
            "node=%d event=%s peer=%d index=%d bytes=%d sent=%d detail=\"%s\""
                .formatted(
                    node.id(),
                    event,
                    transfer.peer(),
                    transfer.position().index(),
                    transfer.status().bytes(),
                    transfer.sentBytes(),
                    detail));
  }

  /// A transfer to one peer. Its file stays open, and so stays readable when newer snapshots
  /// replace it.
  private static final class OutgoingSnapshot {

    private final Snapshot snapshot;
    private final SnapshotStore.Reading file;
    private final ArrayDeque<Message.Transfer.Ask> asks = new ArrayDeque<>();
    private final long offerAfter;
    private Effect.SendSnapshot effect;
    private boolean asked;
    private long heardAt;
    private long offerDue;
    private long sent;
    private long sentBytes;

    /// @param offerAfter nanoseconds without a request or a chunk after which the snapshot is
    ///     offered again
    OutgoingSnapshot(
        Effect.SendSnapshot effect,
        Snapshot snapshot,
        SnapshotStore.Reading file,
        long offerAfter,
        long now) {
      this.effect = effect;
      this.snapshot = snapshot;
      this.file = file;
      this.offerAfter = offerAfter;
      this.heardAt = now;
      this.offerDue = now;
    }

    int peer() {
      return effect.to();
    }

    Effect.SendSnapshot effect() {
      return effect;
    }

    Position position() {
      return snapshot.point().position();
    }

    boolean is(Position position, long fingerprint) {
      return position().equals(position) && snapshot.fingerprint() == fingerprint;
    }

    /// The leader requested the transfer again, in another session or term: the snapshot is offered
    /// again.
    void renew(Effect.SendSnapshot latest, long now) {
      effect = latest;
      asked = false;
      heardAt = now;
      offerDue = now;
    }

    boolean isIdle(long now, long timeout) {
      return now - heardAt >= timeout && asks.isEmpty();
    }

    /// The time of the next work if the peer sends nothing.
    long due(long idleTimeout) {
      return asks.isEmpty() ? Math.min(heardAt + idleTimeout, offerDue) : Long.MAX_VALUE;
    }

    /// Whether to offer the snapshot again because the peer has requested nothing for a while: the
    /// offer may be lost, or the peer has restarted and forgotten the transfer.
    boolean mustOffer(long now) {
      return asks.isEmpty() && now - offerDue >= 0;
    }

    Message.OfferSnapshot offer(long now) {
      offerDue = now + offerAfter;
      return new Message.OfferSnapshot(
          effect.term(),
          effect.session(),
          snapshot.point(),
          snapshot.bytes(),
          snapshot.fingerprint());
    }

    /// Whether the peer ever requested a chunk.
    boolean wasRequested() {
      return asked || sent > 0;
    }

    /// Whether the last chunk was sent.
    boolean isFullySent() {
      return sent == snapshot.bytes();
    }

    /// Queues a request, unless the same one waits already or it is invalid.
    void asked(Message.Transfer.Ask ask, long now) {
      heardAt = now;
      offerDue = now + offerAfter;
      asked = true;
      boolean sensible = ask.offset() >= 0 && ask.offset() < snapshot.bytes() && ask.length() > 0;
      if (sensible
          && asks.size() < WindowSize.MAX_CHUNKS
          && asks.stream().noneMatch(waiting -> waiting.offset() == ask.offset())) {
        asks.add(ask);
      }
    }

    boolean hasAsks() {
      return !asks.isEmpty();
    }

    /// Reads the chunk that was requested first.
    Message.Transfer.Piece nextChunk(int maxBytes, long now) {
      Message.Transfer.Ask ask = asks.remove();
      byte[] bytes = file.read(ask.offset(), Math.min(maxBytes, ask.length()));
      offerDue = now + offerAfter;
      sent = Math.max(sent, ask.offset() + bytes.length);
      sentBytes += bytes.length;
      return new Message.Transfer.Piece(
          ask.term(), ask.position(), ask.fingerprint(), ask.offset(), bytes);
    }

    /// All bytes sent, repeated chunks included.
    long sentBytes() {
      return sentBytes;
    }

    NodeStatus.Transfer status() {
      return new NodeStatus.Transfer(peer(), true, position(), sent, snapshot.bytes());
    }

    void close() {
      file.close();
    }
  }
}
