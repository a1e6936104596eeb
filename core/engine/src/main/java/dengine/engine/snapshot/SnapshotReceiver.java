package dengine.engine.snapshot;

import dengine.api.log.SafeLogger;
import dengine.engine.NodeStatus;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.raft.Effect;
import dengine.raft.Event;
import dengine.raft.Message;
import dengine.raft.Position;
import java.lang.System.Logger;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Receives one snapshot at a time from a peer, chunk by chunk, and resumes interrupted transfers.
/// Runs on the worker of [SnapshotTransfers].
public final class SnapshotReceiver {

  private static final Logger LOG = SafeLogger.of(SnapshotReceiver.class.getName());

  /// How the reason begins with which a node rejects a snapshot that it cannot restore.
  public static final String OTHER_FORMAT = "unsupported format: ";

  /// How the reason begins with which it rejects one that fails verification.
  public static final String CORRUPT = "corrupt: ";

  /// How the reason begins with which it rejects one that does not fit on its disk.
  public static final String NO_ROOM = "no room: ";

  /// Half of what a sender queues for one peer.
  private static final long MAX_WINDOW_BYTES = 16L << 20;

  private final SnapshotContext node;
  private final Transport transport;
  private @Nullable Incoming incoming;

  /// The last transfer that has succeeded.
  private @Nullable Incoming finished;

  /// A transfer in progress.
  private static final class Incoming {
    final SnapshotStore.Receiving file;
    final TransferWindow window;
    int from;
    Message.OfferSnapshot offer;
    long heardAt;
    long requestedAt;

    /// How long to wait for a chunk before requesting it again. Grows while none arrives in time,
    /// because repeated requests make a slow connection slower.
    long patience;

    Incoming(
        SnapshotStore.Receiving file,
        TransferWindow window,
        int from,
        Message.OfferSnapshot offer,
        long now,
        long patience) {
      this.file = file;
      this.window = window;
      this.from = from;
      this.offer = offer;
      this.heardAt = now;
      this.requestedAt = now;
      this.patience = patience;
    }

    Position position() {
      return offer.point().position();
    }

    boolean is(Position position, long fingerprint) {
      return position().equals(position) && offer.fingerprint() == fingerprint;
    }
  }

  private volatile int lastSender;
  private volatile long windowBytes;
  private volatile ObjLongConsumer<Integer> beforeDurable = (sender, index) -> {};
  private volatile Consumer<Effect.FetchSnapshot> onNoSpace = unused -> {};

  SnapshotReceiver(SnapshotContext node, Transport transport) {
    this.node = node;
    this.transport = transport;
  }

  /// Starts a transfer, or continues with the same file from another sender. A newer snapshot
  /// replaces the one in progress. An older one does not (rule C6), unless it comes from another
  /// sender and the current one is silent: the former leader may be gone, and this node would stay
  /// behind until the transfer times out.
  void fetch(Effect.FetchSnapshot fetch) {
    Message.OfferSnapshot offer = fetch.offer();
    if (hasJustFinished(fetch)) {
      return;
    }
    Incoming transfer = incoming;
    if (transfer != null) {
      Position position = offer.point().position();
      if (transfer.is(position, offer.fingerprint())) {
        continueFrom(transfer, fetch);
        return;
      }
      boolean silent =
          fetch.from() != transfer.from
              && node.clock().nanoTime() - transfer.heardAt
                  >= node.options().pieceTimeout().toNanos();
      if (position.index() < transfer.position().index() && !silent) {
        return;
      }
      close(transfer);
    }
    begin(fetch);
  }

  /// A repeated offer may reach the core before the news that its transfer is complete. The sender
  /// has ended that transfer, so a second one could only fail.
  private boolean hasJustFinished(Effect.FetchSnapshot fetch) {
    Incoming last = finished;
    return last != null
        && last.from == fetch.from()
        && last.offer.equals(fetch.offer())
        && node.clock().nanoTime() - last.heardAt < node.options().pieceTimeout().toNanos();
  }

  /// A chunk has arrived. Chunks from an earlier sender of the same file are accepted, too.
  void arrived(Message.Transfer.Piece chunk) {
    Incoming transfer = incoming;
    if (transfer == null
        || !transfer.is(chunk.position(), chunk.fingerprint())
        || !transfer.window.arrived(chunk.offset(), chunk.bytes())) {
      return;
    }
    transfer.heardAt = node.clock().nanoTime();
    transfer.requestedAt = transfer.heardAt;
    transfer.patience =
        Math.max(
            node.options().pieceTimeout().toNanos(), transfer.patience - transfer.patience / 8);
    node.counters().bytesReceived.add(chunk.bytes().length);
    try {
      writeInOrder(transfer);
    } catch (Throwable failure) {
      if (isRestorable(transfer)) { // otherwise the space for the parts does not matter
        abort(transfer, failure);
        return;
      }
    }
    proceed(transfer);
  }

  private void proceed(Incoming transfer) {
    try {
      if (!isRestorable(transfer)) {
        rejectFormat(transfer);
      } else if (transfer.file.received() == transfer.offer.bytes()) {
        finish(transfer);
      } else {
        requestChunks(transfer);
      }
    } catch (Throwable failure) {
      abort(transfer, failure);
    }
  }

  private boolean isRestorable(Incoming transfer) {
    String format = transfer.file.format().orElse(SnapshotParts.STREAM);
    return format.equals(SnapshotParts.STREAM) || node.machine().canRestore(format);
  }

  /// This is not a failure: the sender offers a portable snapshot next.
  private void rejectFormat(Incoming transfer) {
    String reason = OTHER_FORMAT + transfer.file.format().orElseThrow();
    close(transfer);
    sendEnd(transfer.from, transfer.offer, false, reason);
    log(Logger.Level.INFO, "snapshot-refused", transfer.from, transfer.offer, reason);
    node.loop().post(new Event.FetchFailed(transfer.position()), false);
  }

  /// The sender has ended the transfer.
  void ended(int from, Message.Transfer.End end) {
    Incoming transfer = incoming;
    if (transfer != null && from == transfer.from && transfer.position().equals(end.position())) {
      giveUp(transfer, end.reason());
    }
  }

  /// Requests missing chunks again, and gives up after a long silence. Returns the time of the next
  /// check.
  long work(long now) {
    Incoming transfer = incoming;
    if (transfer == null) {
      return Long.MAX_VALUE;
    }
    long over = transfer.heardAt + node.options().idleTimeout().toNanos();
    if (now - over >= 0) {
      String why = "no data received for " + node.options().idleTimeout();
      // Otherwise the sender would offer the same snapshot forever.
      sendEnd(transfer.from, transfer.offer, false, why);
      giveUp(transfer, why);
      return Long.MAX_VALUE;
    }
    if (now - transfer.requestedAt >= transfer.patience) {
      long max =
          Math.max(
              node.options().pieceTimeout().toNanos(), node.options().idleTimeout().toNanos() / 8);
      transfer.patience = Math.min(2 * transfer.patience, max);
      transfer.window.requestAllAgain();
      transfer.requestedAt = now;
      requestChunks(transfer);
    }
    return Math.min(over, transfer.requestedAt + transfer.patience);
  }

  /// The transfer in progress, if there is one.
  Optional<NodeStatus.Transfer> status() {
    return Optional.ofNullable(incoming)
        .map(
            transfer ->
                new NodeStatus.Transfer(
                    transfer.from,
                    false,
                    transfer.position(),
                    transfer.file.received(),
                    transfer.offer.bytes()));
  }

  /// Ends the transfer and keeps the received part.
  void close() {
    Incoming transfer = incoming;
    if (transfer != null) {
      close(transfer);
    }
  }

  private void begin(Effect.FetchSnapshot fetch) {
    Message.OfferSnapshot offer = fetch.offer();
    Snapshot wanted =
        new Snapshot(offer.point(), offer.bytes(), offer.fingerprint(), node.clock().wallMillis());
    SnapshotStore.Receiving file;
    try {
      file = node.store().receive(wanted);
    } catch (Throwable failure) {
      node.counters().transfersFailed.increment();
      sendEnd(fetch.from(), offer, false, reason(failure));
      log(Logger.Level.WARNING, "snapshot-refused", fetch.from(), offer, reason(failure));
      node.loop().post(new Event.FetchFailed(offer.point().position()), false);
      reportIfFull(fetch, failure);
      return;
    }
    if (file.received() > 0) {
      node.counters().resumed.increment();
    }
    TransferWindow window =
        new TransferWindow(
            file.received(),
            offer.bytes(),
            node.options().pieceBytes(),
            new WindowSize(
                node.options().piecesInFlight(), windowBytes / node.options().pieceBytes()),
            node.clock()::nanoTime);
    long patience = node.options().pieceTimeout().toNanos();
    Incoming begun =
        new Incoming(file, window, fetch.from(), offer, node.clock().nanoTime(), patience);
    incoming = begun;
    log(Logger.Level.INFO, "snapshot-fetch", fetch.from(), offer, "from=" + file.received());
    proceed(begun);
  }

  /// Continues with this sender: the chunks requested from the former one are requested again.
  private void continueFrom(Incoming transfer, Effect.FetchSnapshot fetch) {
    boolean another = transfer.from != fetch.from();
    transfer.from = fetch.from();
    transfer.offer = fetch.offer();
    if (another) {
      transfer.heardAt = node.clock().nanoTime();
      transfer.requestedAt = transfer.heardAt;
      transfer.window.requestAllAgain();
      requestChunks(transfer);
    }
  }

  private void requestChunks(Incoming transfer) {
    Message.OfferSnapshot offer = transfer.offer;
    for (TransferWindow.ChunkRequest chunkRequest : transfer.window.nextRequests()) {
      Message.Transfer.Ask ask =
          new Message.Transfer.Ask(
              offer.term(),
              offer.session(),
              transfer.position(),
              offer.fingerprint(),
              chunkRequest.offset(),
              chunkRequest.length());
      transport.send(transfer.from, ask);
    }
  }

  private static void writeInOrder(Incoming transfer) {
    long at = transfer.file.received();
    for (byte[] bytes = transfer.window.take(at); bytes != null; bytes = transfer.window.take(at)) {
      transfer.file.write(at, bytes);
      at += bytes.length;
      if (transfer.file.received() > at) { // this node has the next parts already
        at = transfer.file.received();
        transfer.window.skipTo(at);
      }
    }
  }

  /// Reports the snapshot only after it is verified and durable under its name (rule C5). Older
  /// snapshots stay: the state machine may be restoring one of them (rule C6).
  private void finish(Incoming transfer) {
    beforeDurable.accept(transfer.from, transfer.position().index());
    Snapshot whole = transfer.file.finish();
    close(transfer);
    transfer.heardAt = node.clock().nanoTime(); // the verification may have taken long
    finished = transfer;
    node.counters().received.increment();
    sendEnd(transfer.from, transfer.offer, true, "");
    log(Logger.Level.INFO, "snapshot-fetched", transfer.from, transfer.offer, "complete");
    lastSender = transfer.from;
    node.loop().post(new Event.SnapshotFetched(whole.point()), false);
  }

  void setMemoryBudget(MemoryBudget memory) {
    windowBytes = Math.min(MemoryShare.SNAPSHOT_WINDOW.of(memory), MAX_WINDOW_BYTES);
  }

  void beforeDurable(ObjLongConsumer<Integer> listener) {
    beforeDurable = listener;
  }

  int lastSender() {
    return lastSender;
  }

  /// This node cannot continue the transfer.
  private void abort(Incoming transfer, Throwable failure) {
    sendEnd(transfer.from, transfer.offer, false, reason(failure));
    giveUp(transfer, reason(failure));
    reportIfFull(new Effect.FetchSnapshot(transfer.from, transfer.offer), failure);
  }

  void onNoSpace(Consumer<Effect.FetchSnapshot> listener) {
    onNoSpace = listener;
  }

  private void reportIfFull(Effect.FetchSnapshot fetch, Throwable failure) {
    if (failure instanceof StorageException.DiskFull) {
      onNoSpace.accept(fetch);
    }
  }

  private void giveUp(Incoming transfer, String why) {
    close(transfer);
    node.counters().transfersFailed.increment();
    log(Logger.Level.WARNING, "snapshot-fetch-failed", transfer.from, transfer.offer, why);
    node.loop().post(new Event.FetchFailed(transfer.position()), false);
  }

  private void close(Incoming transfer) {
    incoming = null;
    try {
      transfer.file.close();
    } catch (RuntimeException failure) {
      log(Logger.Level.WARNING, "close-failed", transfer.from, transfer.offer, reason(failure));
    }
  }

  private void sendEnd(int to, Message.OfferSnapshot offer, boolean complete, String reason) {
    Position position = offer.point().position();
    transport.send(
        to, new Message.Transfer.End(offer.term(), offer.session(), position, complete, reason));
  }

  private static String reason(Throwable failure) {
    return switch (failure) {
      case StorageException.DiskFull full -> NO_ROOM + full.getMessage();
      case StorageException.Corrupt corrupt -> CORRUPT + corrupt.file() + ": " + corrupt.what();
      default -> failure.toString();
    };
  }

  private void log(
      Logger.Level level, String event, int from, Message.OfferSnapshot offer, String detail) {
    LOG.log(
        level,
        () ->
            "node=%d event=%s peer=%d index=%d bytes=%d detail=\"%s\""
                .formatted(
                    node.id(),
                    event,
                    from,
                    offer.point().position().index(),
                    offer.bytes(),
                    detail));
  }
}
