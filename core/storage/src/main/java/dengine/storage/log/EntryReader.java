package dengine.storage.log;

import dengine.engine.spi.StorageException;
import dengine.raft.Entry;
import dengine.storage.file.DiskErrors;
import dengine.storage.log.LogIndex.Span;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Reads entries from log files, and verifies each of them (rule S4). Any thread may call; the
/// monitor lets in one at a time, because they share a buffer.
final class EntryReader {

  private static final int BUFFER_BYTES = 256 << 10;

  private final EntryCodec codec = new EntryCodec();
  private ByteBuffer shared = ByteBuffer.allocateDirect(0);

  /// Reads consecutive entries, see [LogIndex#find]. Looks them up under the same monitor, so that
  /// no file is closed in between.
  ///
  /// @throws StorageException.OutOfRange when `from` is not in the log
  /// @throws StorageException.Corrupt when stored bytes are not what was written
  synchronized List<Entry> read(LogIndex index, long from, long upTo, long maxBytes) {
    List<Entry> entries = new ArrayList<>();
    for (Span span : index.find(from, upTo, maxBytes)) {
      int done = 0;
      while (done < span.locations().length) {
        done = readRun(span, done, entries);
      }
    }
    return entries;
  }

  /// Cluster time of the last entry; of the base if the log is empty.
  long lastTime(LogState state, LogIndex index) {
    long last = state.last().index();
    return state.isEmpty() ? state.baseTime() : read(index, last, last, 0).getFirst().time();
  }

  /// Closes files that are no longer in the index, after the reads that use them.
  synchronized void close(List<Segment> segments) {
    StorageException first = null;
    for (Segment segment : segments) {
      try {
        segment.file().close();
      } catch (IOException e) {
        first = DiskErrors.of("close", segment.path(), 0, e);
      }
    }
    if (first != null) {
      throw first;
    }
  }

  /// Reads neighbouring entries with one read: as many as fit the buffer, and at least one. Returns
  /// the position in the span to continue at.
  private int readRun(Span span, int first, List<Entry> entries) {
    long[] locations = span.locations();
    int from = LogIndex.offset(locations[first]);
    int end = first + 1;
    while (end < locations.length && end(locations[end]) - from <= BUFFER_BYTES) {
      end++;
    }
    int length = end(locations[end - 1]) - from;
    ByteBuffer buffer = bufferOf(length).clear().limit(length);
    span.segment().read(buffer, from, length);
    for (int i = first; i < end; i++) {
      int offset = LogIndex.offset(locations[i]);
      long index = span.firstIndex() + i;
      entries.add(
          codec
              .decode(index, buffer, offset - from, LogIndex.payloadLength(locations[i]))
              .orElseThrow(
                  () ->
                      new StorageException.Corrupt(
                          span.segment().path(),
                          offset,
                          "entry " + index + " fails verification")));
    }
    return end;
  }

  /// The shared buffer, which grows up to a limit. A larger entry gets a buffer of its own.
  private ByteBuffer bufferOf(int length) {
    if (length > BUFFER_BYTES) {
      return ByteBuffer.allocateDirect(length);
    }
    if (length > shared.capacity()) {
      shared = ByteBuffer.allocateDirect(Math.min(BUFFER_BYTES, Math.max(4096, 2 * length)));
    }
    return shared;
  }

  private static int end(long location) {
    return LogIndex.offset(location) + EntryCodec.OVERHEAD_BYTES + LogIndex.payloadLength(location);
  }
}
