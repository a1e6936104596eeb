package dengine.engine.snapshot;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The sliding window of a receiver: which chunks of a file to request next, which are requested,
/// and which have arrived out of order. Limits the chunks in flight. Owned by the
/// [SnapshotReceiver].
final class TransferWindow {

  /// A chunk to request.
  record ChunkRequest(long offset, int length) {}

  private record Requested(int length, long number, long at, int window) {}

  private final long end;
  private final int chunkBytes;
  private final WindowSize size;
  private final LongSupplier nanoTime;
  private final TreeMap<Long, Requested> requested = new TreeMap<>();
  private final TreeMap<Long, byte[]> outOfOrder = new TreeMap<>();
  private final List<ChunkRequest> repeated = new ArrayList<>();
  private long next;
  private long number;

  /// @param from bytes that are received already
  /// @param end length of the file
  TransferWindow(long from, long end, int chunkBytes, WindowSize size, LongSupplier nanoTime) {
    this.next = from;
    this.end = end;
    this.chunkBytes = chunkBytes;
    this.size = size;
    this.nanoTime = nanoTime;
  }

  /// The chunks to request now, lost ones first.
  List<ChunkRequest> nextRequests() {
    List<ChunkRequest> requests = new ArrayList<>(repeated);
    repeated.clear();
    while (next < end && requested.size() + outOfOrder.size() + requests.size() < size.chunks()) {
      int length = (int) Math.min(chunkBytes, end - next);
      requests.add(new ChunkRequest(next, length));
      next += length;
    }
    long now = nanoTime.getAsLong();
    requests.forEach(
        chunkRequest ->
            requested.put(
                chunkRequest.offset,
                new Requested(chunkRequest.length, ++number, now, size.chunks())));
    return requests;
  }

  /// Takes a chunk that has arrived. Messages of one peer keep their order, so a chunk that was
  /// requested before this one and has not arrived is lost. Returns whether this chunk was
  /// requested.
  boolean arrived(long offset, byte[] bytes) {
    Requested request = requested.get(offset);
    if (request == null || bytes.length == 0 || bytes.length > request.length) {
      return false;
    }
    requested.remove(offset);
    outOfOrder.put(offset, bytes);
    size.arrived(nanoTime.getAsLong() - request.at, request.window);
    if (bytes.length < request.length) { // the sender sends smaller chunks than requested
      repeated.add(new ChunkRequest(offset + bytes.length, request.length - bytes.length));
    }
    requestAgain(request.number);
    return true;
  }

  /// All requested chunks are lost: they are requested again.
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

  /// Removes the chunk that begins here and returns it; null if it has not arrived.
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
      size.reset();
      repeated.add(
          new ChunkRequest(offset, Objects.requireNonNull(requested.remove(offset)).length));
    }
  }
}
