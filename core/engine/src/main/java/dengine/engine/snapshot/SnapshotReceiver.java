package dengine.engine.snapshot;

import dengine.engine.NodeStatus;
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
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Receives one snapshot at a time from a peer, chunk by chunk, and resumes interrupted transfers.
/// Runs on the worker of [SnapshotTransfers].
final class SnapshotReceiver {

  private static final Logger LOG = System.getLogger(SnapshotReceiver.class.getName());

  /// How the reason begins with which a node rejects a snapshot that it cannot restore.
  static final String OTHER_FORMAT = "unsupported format: ";

  /// How the reason begins with which it rejects one that fails verification.
  static final String CORRUPT = "corrupt: ";

  private final SnapshotContext node;
  private final Transport transport;
  private @Nullable Incoming incoming;

  /// A transfer in progress.
  private static final class Incoming {
    final SnapshotStore.Receiving file;
    final TransferWindow window;
    int from;
    Message.OfferSnapshot offer;
    long heardAt;
    long requestedAt;

    /// How long to wait for a piece before requesting it again. Grows while none arrives in time,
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
  private volatile ObjLongConsumer<Integer> beforeDurable = (sender, index) -> {};

  SnapshotReceiver(SnapshotContext node, Transport transport) {
    this.node = node;
    this.transport = transport;
  }

  /// Starts a transfer, or continues with the same file from another sender. A newer snapshot
  /// replaces the one in progress. An older one does not (rule C6), unless it comes from another
  /// sender and the present one is silent: the former leader may be gone, and this node would stay
  /// behind until the transfer times out.
  void fetch(Effect.FetchSnapshot fetch) {
    Message.OfferSnapshot offer = fetch.offer();
    Incoming present = incoming;
    if (present != null) {
      Position position = offer.point().position();
      if (present.is(position, offer.fingerprint())) {
        continueFrom(present, fetch);
        return;
      }
      boolean silent =
          fetch.from() != present.from
              && node.clock().nanoTime() - present.heardAt
                  >= node.options().pieceTimeout().toNanos();
      if (position.index() < present.position().index() && !silent) {
        return;
      }
      close(present);
    }
    begin(fetch);
  }

  /// A piece has arrived. Pieces from an earlier sender of the same file are accepted, too.
  void arrived(Message.Transfer.Piece piece) {
    Incoming present = incoming;
    if (present == null
        || !present.is(piece.position(), piece.fingerprint())
        || !present.window.arrived(piece.offset(), piece.bytes())) {
      return;
    }
    present.heardAt = node.clock().nanoTime();
    present.requestedAt = present.heardAt;
    present.patience =
        Math.max(node.options().pieceTimeout().toNanos(), present.patience - present.patience / 8);
    node.counters().bytesReceived.add(piece.bytes().length);
    try {
      writeInOrder(present);
    } catch (Throwable failure) {
      if (isRestorable(present)) { // otherwise the space for the parts does not matter
        abort(present, failure);
        return;
      }
    }
    proceed(present);
  }

  private void proceed(Incoming present) {
    try {
      if (!isRestorable(present)) {
        rejectFormat(present);
      } else if (present.file.received() == present.offer.bytes()) {
        finish(present);
      } else {
        requestPieces(present);
      }
    } catch (Throwable failure) {
      abort(present, failure);
    }
  }

  private boolean isRestorable(Incoming present) {
    String format = present.file.format().orElse(SnapshotParts.STREAM);
    return format.equals(SnapshotParts.STREAM) || node.machine().canRestore(format);
  }

  /// This is no failure: the sender offers a portable snapshot next.
  private void rejectFormat(Incoming present) {
    String reason = OTHER_FORMAT + present.file.format().orElseThrow();
    close(present);
    sendEnd(present.from, present.offer, false, reason);
    log(Logger.Level.INFO, "snapshot-refused", present.from, present.offer, reason);
    node.loop().post(new Event.FetchFailed(present.position()), false);
  }

  /// The sender has ended the transfer.
  void ended(int from, Message.Transfer.End end) {
    Incoming present = incoming;
    if (present != null && from == present.from && present.position().equals(end.position())) {
      giveUp(present, end.reason());
    }
  }

  /// Requests missing pieces again, and gives up after a long silence. Returns the time of the next
  /// check.
  long work(long now) {
    Incoming present = incoming;
    if (present == null) {
      return Long.MAX_VALUE;
    }
    long over = present.heardAt + node.options().idleTimeout().toNanos();
    if (now - over >= 0) {
      String why = "no data received for " + node.options().idleTimeout();
      // Otherwise the sender would offer the same snapshot for ever.
      sendEnd(present.from, present.offer, false, why);
      giveUp(present, why);
      return Long.MAX_VALUE;
    }
    if (now - present.requestedAt >= present.patience) {
      long most =
          Math.max(
              node.options().pieceTimeout().toNanos(), node.options().idleTimeout().toNanos() / 8);
      present.patience = Math.min(2 * present.patience, most);
      present.window.requestAllAgain();
      present.requestedAt = now;
      requestPieces(present);
    }
    return Math.min(over, present.requestedAt + present.patience);
  }

  /// The transfer in progress, if there is one.
  Optional<NodeStatus.Transfer> status() {
    return Optional.ofNullable(incoming)
        .map(
            present ->
                new NodeStatus.Transfer(
                    present.from,
                    false,
                    present.position(),
                    present.file.received(),
                    present.offer.bytes()));
  }

  /// Ends the transfer and keeps the received part.
  void close() {
    Incoming present = incoming;
    if (present != null) {
      close(present);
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
            node.options().piecesInFlight());
    long patience = node.options().pieceTimeout().toNanos();
    Incoming begun =
        new Incoming(file, window, fetch.from(), offer, node.clock().nanoTime(), patience);
    incoming = begun;
    log(Logger.Level.INFO, "snapshot-fetch", fetch.from(), offer, "from=" + file.received());
    proceed(begun);
  }

  /// Continues with this sender: the pieces requested from the former one are requested again.
  private void continueFrom(Incoming present, Effect.FetchSnapshot fetch) {
    boolean another = present.from != fetch.from();
    present.from = fetch.from();
    present.offer = fetch.offer();
    if (another) {
      present.heardAt = node.clock().nanoTime();
      present.requestedAt = present.heardAt;
      present.window.requestAllAgain();
      requestPieces(present);
    }
  }

  private void requestPieces(Incoming present) {
    Message.OfferSnapshot offer = present.offer;
    for (TransferWindow.PieceRequest pieceRequest : present.window.nextRequests()) {
      Message.Transfer.Ask ask =
          new Message.Transfer.Ask(
              offer.term(),
              offer.session(),
              present.position(),
              offer.fingerprint(),
              pieceRequest.offset(),
              pieceRequest.length());
      transport.send(present.from, ask);
    }
  }

  private static void writeInOrder(Incoming present) {
    long at = present.file.received();
    for (byte[] bytes = present.window.take(at); bytes != null; bytes = present.window.take(at)) {
      present.file.write(at, bytes);
      at += bytes.length;
      if (present.file.received() > at) { // this node has the next parts already
        at = present.file.received();
        present.window.skipTo(at);
      }
    }
  }

  /// Reports the snapshot only after it is verified and durable under its name (rule C5). Older
  /// snapshots stay: the state machine may be restoring one of them (rule C6).
  private void finish(Incoming present) {
    beforeDurable.accept(present.from, present.position().index());
    Snapshot whole = present.file.finish();
    close(present);
    node.counters().received.increment();
    sendEnd(present.from, present.offer, true, "");
    log(Logger.Level.INFO, "snapshot-fetched", present.from, present.offer, "complete");
    lastSender = present.from;
    node.loop().post(new Event.SnapshotFetched(whole.point()), false);
  }

  void beforeDurable(ObjLongConsumer<Integer> listener) {
    beforeDurable = listener;
  }

  int lastSender() {
    return lastSender;
  }

  /// This node cannot continue the transfer.
  private void abort(Incoming present, Throwable failure) {
    sendEnd(present.from, present.offer, false, reason(failure));
    giveUp(present, reason(failure));
  }

  private void giveUp(Incoming present, String why) {
    close(present);
    node.counters().transfersFailed.increment();
    log(Logger.Level.WARNING, "snapshot-fetch-failed", present.from, present.offer, why);
    node.loop().post(new Event.FetchFailed(present.position()), false);
  }

  private void close(Incoming present) {
    incoming = null;
    try {
      present.file.close();
    } catch (RuntimeException failure) {
      log(Logger.Level.WARNING, "close-failed", present.from, present.offer, reason(failure));
    }
  }

  private void sendEnd(int to, Message.OfferSnapshot offer, boolean complete, String reason) {
    Position position = offer.point().position();
    transport.send(
        to, new Message.Transfer.End(offer.term(), offer.session(), position, complete, reason));
  }

  private static String reason(Throwable failure) {
    return switch (failure) {
      case StorageException.DiskFull full -> "no room: " + full.getMessage();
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
