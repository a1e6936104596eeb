package dengine.kv.history;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.kv.history.SegmentCache.Segment;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// An in-memory history at one revision, which a snapshot writes in segments.
///
/// A record's running total of bytes determines its segment. The same records therefore give the
/// same parts in every snapshot, after a restart, and on other nodes.
///
/// Any thread may use it.
public final class PinnedHistory {

  private static final int BUFFER_BYTES = 1 << 16;

  private final HistoryHeader header;
  private final long revision;
  private final NavigableMap<Position, ChangeChunk> chunks;
  private final SegmentCache cache;

  PinnedHistory(
      HistoryHeader header,
      long revision,
      NavigableMap<Position, ChangeChunk> chunks,
      SegmentCache cache) {
    this.header = header;
    this.revision = revision;
    this.chunks = chunks;
    this.cache = cache;
  }

  /// A history with nothing to write.
  public static PinnedHistory empty() {
    return new PinnedHistory(HistoryHeader.EMPTY, 0, new TreeMap<>(), new SegmentCache());
  }

  /// The header and the records, for a snapshot that is a single stream.
  public HistoryView view() {
    return new HistoryView(header, this::scan);
  }

  private void scan(Position from, Predicate<LoggedChange> visitor) {
    ChangeChunk.scan(chunks, from, change -> change.revision() <= revision && visitor.test(change));
  }

  /// The bytes that the records take in a snapshot.
  public long bytes() {
    return bytesFrom(header.start());
  }

  /// The bytes of those records that no stored part contains yet.
  public long newBytes() {
    Position unstored = Position.startOf(cache.storedRevision() + 1);
    return bytesFrom(unstored.isBefore(header.start()) ? header.start() : unstored);
  }

  private long bytesFrom(Position from) {
    Position start = chunks.floorKey(from);
    return chunks.tailMap(start == null ? from : start, true).values().stream()
        .mapToLong(chunk -> chunk.streamBytesFrom(from))
        .sum();
  }

  /// Adds the records to a snapshot, one part per segment.
  ///
  /// @return the CRC32C of the header and the records, without their tags
  public int addTo(SnapshotParts.Writer parts) throws IOException {
    CRC32C ofHeader = new CRC32C();
    ofHeader.update(header.encode());
    int checksum = (int) ofHeader.getValue();
    LoggedChange oldest = view().records().first(header.start());
    Position next = oldest == null ? null : oldest.position();
    while (next != null) {
      Segment segment = segmentAt(next, parts.preferredBytes());
      parts.add(segment.part(), out -> write(segment, out));
      checksum = Crc32cMath.combine(checksum, segment.checksum(), segment.shift());
      next = segment.next();
    }
    cache.markStored(revision);
    return checksum;
  }

  private Segment segmentAt(Position first, int preferredBytes) {
    Segment segment = cache.find(first, preferredBytes, revision);
    if (segment == null) {
      SegmentScan scan = new SegmentScan(preferredBytes);
      scan(first, scan::add);
      segment = scan.toSegment(first);
      cache.add(segment);
    }
    return segment;
  }

  private void write(Segment segment, OutputStream out) throws IOException {
    SegmentOutput output =
        new SegmentOutput(out, (int) Math.min(BUFFER_BYTES, segment.part().bytes()));
    Position next = segment.next();
    try {
      scan(segment.first(), one -> (next == null || one.isBefore(next)) && output.add(one));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    output.flush();
  }

  /// Finds the end of a segment and computes its checksums.
  private static final class SegmentScan {
    private final int preferredBytes;
    private final CRC32C withTags = new CRC32C();
    private final CRC32C withoutTags = new CRC32C();
    private long number;
    private long records;
    private long bytes;
    private @Nullable Position next;

    SegmentScan(int preferredBytes) {
      this.preferredBytes = preferredBytes;
    }

    /// Returns false at the first record of the next segment.
    boolean add(LoggedChange change) {
      long segment = change.earlierBytes() / preferredBytes;
      if (records > 0 && segment != number) {
        next = change.position();
        return false;
      }
      int size = change.size();
      number = segment;
      records++;
      bytes += size;
      withTags.update(LoggedChange.TAG);
      withTags.update(change.bytes(), change.at(), size);
      withoutTags.update(change.bytes(), change.at(), size);
      return true;
    }

    Segment toSegment(Position first) {
      SnapshotPart part =
          new SnapshotPart("history-" + number, records + bytes, (int) withTags.getValue());
      return new Segment(
          first, next, preferredBytes, part, (int) withoutTags.getValue(), Crc32cMath.shift(bytes));
    }
  }

  /// Collects records and their tags into large writes.
  private static final class SegmentOutput {
    private final OutputStream out;
    private final byte[] buffer;
    private int end;

    SegmentOutput(OutputStream out, int bufferBytes) {
      this.out = out;
      this.buffer = new byte[bufferBytes];
    }

    /// Returns true, so that the scan continues.
    boolean add(LoggedChange change) {
      int size = change.size();
      try {
        if (size >= buffer.length - end) {
          flush();
        }
        buffer[end++] = LoggedChange.TAG;
        if (size < buffer.length) {
          System.arraycopy(change.bytes(), change.at(), buffer, end, size);
          end += size;
        } else {
          flush();
          out.write(change.bytes(), change.at(), size);
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return true;
    }

    void flush() throws IOException {
      out.write(buffer, 0, end);
      end = 0;
    }
  }
}
