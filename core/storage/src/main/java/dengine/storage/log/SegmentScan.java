package dengine.storage.log;

import dengine.engine.spi.StorageException;
import dengine.raft.Entry;
import dengine.raft.HardState;
import dengine.raft.Position;
import dengine.storage.file.Checksum;
import java.nio.ByteBuffer;
import java.util.Optional;

/// Reads one log file from front to back during recovery, through a sliding window. A length counts
/// only if its checksum is right and it stays within the file. Belongs to the thread that opens the
/// log.
final class SegmentScan {

  /// The bytes after the last valid frame.
  ///
  /// @param from where they start
  /// @param synced the largest offset that a header among them says was durable; 0 if there is none
  /// @param dirtyEnd the offset after which nothing was written in this use of the file; equal to
  ///     `from` if there is nothing at all
  record Rest(int from, int synced, int dirtyEnd) {}

  private static final long LOW_BITS = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final long FIRST_BYTE_OF_HEADERS =
      LOW_BITS * Integer.toUnsignedLong(FrameHeader.MAGIC >>> 24);

  private final Segment segment;
  private final int capacity;
  private final int distantMark;

  /// Whether frames of an earlier use may follow. They do not verify, because checksums are bound
  /// to the seed of the file's header.
  private final boolean reused;

  private final Checksum checksum = new Checksum();
  private final EntryCodec codec = new EntryCodec();
  private ByteBuffer window;
  private int windowStart;
  private int windowEnd;

  /// @param window the buffer to read through; a frame that needs a larger one gets it
  SegmentScan(Segment segment, ByteBuffer window) {
    this.segment = segment;
    this.capacity = segment.header().capacity();
    this.distantMark = Segment.distantMark(capacity);
    this.reused = segment.header().reused();
    this.window = window;
  }

  Segment segment() {
    return segment;
  }

  /// The frame header at this offset; empty if there is none.
  Optional<FrameHeader> headerAt(int offset) {
    if (offset + FrameHeader.BYTES > distantMark) {
      return Optional.empty();
    }
    int at = load(offset, FrameHeader.BYTES);
    Optional<FrameHeader> header =
        FrameHeader.decode(window, at, offset, segment.header().seed(), checksum);
    header.ifPresent(this::requirePlausible);
    return header;
  }

  /// Whether the body of a frame verifies.
  boolean bodyVerifies(FrameHeader header) {
    int at = load(header.offset() + FrameHeader.BYTES, header.bodyLength());
    int actual =
        checksum.of(segment.header().seed(), header.offset(), window, at, at + header.bodyLength());
    return actual == header.bodyCrc();
  }

  /// Number of the first file that is still needed, if this frame states it; otherwise 0. The body
  /// must have verified.
  long released(FrameHeader header) {
    boolean says = header.flags() == FrameHeader.HAS_RELEASE && header.bodyLength() == Long.BYTES;
    return says
        ? window.getLong(load(header.offset() + FrameHeader.BYTES, header.bodyLength()))
        : 0;
  }

  /// Applies a change whose body verified.
  ///
  /// @throws StorageException.Corrupt when the change does not fit the log before it
  void replay(FrameHeader header, LogRecovery.Replay log) {
    int at = load(header.offset() + FrameHeader.BYTES, header.bodyLength());
    try {
      replayBody(header, at, log);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw corrupt(header.offset(), "a frame is invalid: " + e.getMessage());
    }
  }

  /// Searches the bytes after the last valid frame for headers that tell what was durable, and for
  /// what an incomplete write left.
  ///
  /// That is anything but zeros. In a reused file only the place of the next header was cleared;
  /// behind it a frame counts if its header verifies. Other parts of an incomplete write look like
  /// the remains around them, and are as harmless: without its header a frame never counts.
  ///
  /// @param end of the last valid frame
  /// @param from where to start: at the end, or behind the mark there
  Rest searchFrom(int end, int from) {
    int cleared = reused ? end + FrameHeader.BYTES : distantMark;
    int synced = 0;
    int dirtyEnd = from;
    int at = from;
    while (at < distantMark) {
      int length = Math.min(window.capacity(), distantMark - at);
      int base = load(at, length);
      // A header that starts in the last bytes of the window is read in the next one.
      int step = at + length == distantMark ? length : length - FrameHeader.BYTES + 1;
      int i = 0;
      while (i < step) {
        boolean remains = at + i >= cleared;
        if (i + Long.BYTES <= step && hasNothing(window.getLong(base + i), remains)) {
          i += Long.BYTES;
          continue;
        }
        if (window.get(base + i) != 0) {
          Optional<FrameHeader> header = find(base + i, at + i, base + length);
          synced = Math.max(synced, header.map(FrameHeader::synced).orElse(0));
          int dirty = remains ? header.map(FrameHeader::end).orElse(0) : at + i + 1;
          dirtyEnd = Math.max(dirtyEnd, Math.min(dirty, distantMark));
        }
        i++;
      }
      at += step;
    }
    int base = load(distantMark, FrameHeader.BYTES);
    Optional<FrameHeader> mark = find(base, distantMark, base + FrameHeader.BYTES);
    return new Rest(from, Math.max(synced, mark.map(FrameHeader::synced).orElse(0)), dirtyEnd);
  }

  /// Whether eight bytes are zero or, among remains of an earlier use, no header starts in them.
  private static boolean hasNothing(long bytes, boolean remains) {
    if (bytes == 0 || !remains) {
      return bytes == 0;
    }
    long difference = bytes ^ FIRST_BYTE_OF_HEADERS;
    // Not zero if and only if a byte of the difference is.
    return ((difference - LOW_BITS) & ~difference & HIGH_BITS) == 0;
  }

  /// Writes bytes again as they were read. The kernel takes a page for clean after a failed
  /// write-back: a sync alone would report success and write nothing.
  void rewrite(int from, int to) {
    int at = from;
    while (at < to) {
      int length = Math.min(window.capacity(), to - at);
      int base = load(at, length);
      segment.write(window.duplicate().limit(base + length).position(base), at);
      at += length;
    }
  }

  StorageException.Corrupt corrupt(int offset, String what) {
    return new StorageException.Corrupt(segment.path(), offset, what);
  }

  private Optional<FrameHeader> find(int position, int offset, int end) {
    return position + FrameHeader.BYTES > end
        ? Optional.empty()
        : FrameHeader.decode(window, position, offset, segment.header().seed(), checksum);
  }

  private void requirePlausible(FrameHeader header) {
    boolean known =
        switch (header.type()) {
          case FrameHeader.CHANGE ->
              header.bodyLength() >= 0
                  && header.entries() >= 0
                  && Segment.fits(
                      header.offset(), (long) FrameHeader.BYTES + header.bodyLength(), capacity);
          case FrameHeader.MARK, FrameHeader.SEAL -> header.bodyLength() == 0;
          default -> false;
        };
    if (!known) {
      throw corrupt(header.offset(), "a frame of unknown type or impossible length: " + header);
    }
  }

  private void replayBody(FrameHeader header, int start, LogRecovery.Replay log) {
    int at = start;
    if ((header.flags() & FrameHeader.HAS_HARD_STATE) != 0) {
      log.state().hardState(new HardState(window.getLong(at), window.getInt(at + Long.BYTES)));
      at += Long.BYTES + Integer.BYTES;
    }
    if ((header.flags() & FrameHeader.HAS_RESET) != 0) {
      Position position = new Position(window.getLong(at), window.getLong(at + Long.BYTES));
      log.reset(position, window.getLong(at + 2 * Long.BYTES));
      at += 3 * Long.BYTES;
    }
    if ((header.flags() & FrameHeader.HAS_TRUNCATION) != 0) {
      log.truncate(window.getLong(at));
      at += Long.BYTES;
    }
    if ((header.flags() & FrameHeader.HAS_RELEASE) != 0) {
      log.state().release(window.getLong(at), segment.header().number());
      at += Long.BYTES;
    }
    long entry = 0;
    if (header.entries() > 0) {
      entry = window.getLong(at);
      at += Long.BYTES;
    }
    int end = start + header.bodyLength();
    int toOffset = header.offset() + FrameHeader.BYTES - start;
    for (int i = 0; i < header.entries(); i++, entry++) {
      int length = end - at < EntryCodec.OVERHEAD_BYTES ? -1 : EntryCodec.payloadLength(window, at);
      if (length < 0
          || length > end - at - EntryCodec.OVERHEAD_BYTES
          || !codec.verifies(entry, window, at, length)) {
        throw corrupt(at + toOffset, "entry " + entry + " fails verification");
      }
      EntryCodec.requireKnownKind(window, at);
      log.append(entry, EntryCodec.term(window, at), at + toOffset, length);
      if (EntryCodec.isOf(Entry.Kind.MEMBERSHIP, window, at)) {
        codec.decode(entry, window, at, length).ifPresent(log.memberships()::add);
      }
      at += EntryCodec.OVERHEAD_BYTES + length;
    }
    if (at != end) {
      throw corrupt(header.offset(), (end - at) + " unexpected trailing bytes in a frame");
    }
  }

  /// Loads a range of the file, and returns where in the window it starts.
  private int load(int offset, int length) {
    if (offset >= windowStart && offset + length <= windowEnd) {
      return offset - windowStart;
    }
    if (length > window.capacity()) {
      window = ByteBuffer.allocateDirect(length);
    }
    window.clear().limit(Math.min(window.capacity(), capacity - offset));
    int read = segment.read(window, offset, length);
    window.clear();
    windowStart = offset;
    windowEnd = offset + read;
    return 0;
  }
}
