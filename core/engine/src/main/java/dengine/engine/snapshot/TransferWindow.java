package dengine.engine.snapshot;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The sliding window of a receiver: which chunks of a file to request next, which are requested,
/// and which have arrived out of order. Limits the chunks in flight. Owned by the
/// [SnapshotReceiver].
final class TransferWindow {

  /// A piece to request.
  record PieceRequest(long offset, int length) {}

  private record Requested(int length, long number) {}

  private final long end;
  private final int pieceBytes;
  private final int maxPieces;
  private final TreeMap<Long, Requested> requested = new TreeMap<>();
  private final TreeMap<Long, byte[]> outOfOrder = new TreeMap<>();
  private final List<PieceRequest> repeated = new ArrayList<>();
  private long next;
  private long number;

  /// @param from bytes that are received already
  /// @param end length of the file
  TransferWindow(long from, long end, int pieceBytes, int maxPieces) {
    this.next = from;
    this.end = end;
    this.pieceBytes = pieceBytes;
    this.maxPieces = maxPieces;
  }

  /// The pieces to request now, lost ones first.
  List<PieceRequest> nextRequests() {
    List<PieceRequest> requests = new ArrayList<>(repeated);
    repeated.clear();
    while (next < end && requested.size() + outOfOrder.size() + requests.size() < maxPieces) {
      int length = (int) Math.min(pieceBytes, end - next);
      requests.add(new PieceRequest(next, length));
      next += length;
    }
    requests.forEach(
        pieceRequest ->
            requested.put(pieceRequest.offset, new Requested(pieceRequest.length, ++number)));
    return requests;
  }

  /// Takes a piece that has arrived. Messages of one peer keep their order, so a piece that was
  /// requested before this one and has not arrived is lost. Returns whether this piece was
  /// requested.
  boolean arrived(long offset, byte[] bytes) {
    Requested request = requested.get(offset);
    if (request == null || bytes.length == 0 || bytes.length > request.length) {
      return false;
    }
    requested.remove(offset);
    outOfOrder.put(offset, bytes);
    if (bytes.length < request.length) { // the sender sends smaller pieces than requested
      repeated.add(new PieceRequest(offset + bytes.length, request.length - bytes.length));
    }
    requestAgain(request.number);
    return true;
  }

  /// All requested pieces are lost: they are requested again.
  void requestAllAgain() {
    requestAgain(Long.MAX_VALUE);
  }

  /// Continues at a later offset. Chunks that were requested before are ignored when they arrive.
  void skipTo(long offset) {
    requested.clear();
    outOfOrder.clear();
    repeated.clear();
    next = offset;
  }

  /// Removes the piece that begins here and returns it; null if it has not arrived.
  byte @Nullable [] take(long offset) {
    return outOfOrder.remove(offset);
  }

  private void requestAgain(long before) {
    List<Long> lost = new ArrayList<>();
    for (Map.Entry<Long, Requested> entry : requested.entrySet()) {
      if (entry.getValue().number < before) {
        lost.add(entry.getKey());
      }
    }
    for (long offset : lost) {
      repeated.add(
          new PieceRequest(offset, Objects.requireNonNull(requested.remove(offset)).length));
    }
  }
}
