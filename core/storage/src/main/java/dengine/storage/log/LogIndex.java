package dengine.storage.log;

import dengine.engine.spi.StorageException;
import dengine.raft.Effect.Persist;
import dengine.raft.Entry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// The index of the log in memory: file, offset and length of each entry, in eight bytes per entry.
/// The log thread updates it after a batch is written, and any thread reads it. The monitor makes a
/// whole batch visible at once; no I/O happens under it. Bytes of the log are never overwritten, so
/// a reader that looked up entries before a truncation still finds them.
final class LogIndex {

  /// A change, and the offset of its frame in the last file.
  record Placed(Persist change, int offset) {}

  /// Consecutive entries in one file.
  ///
  /// @param locations of the entries, see [#offset] and [#payloadLength]
  record Span(Segment segment, long firstIndex, long[] locations) {}

  /// The files that compaction removed from the index.
  ///
  /// @param segments the files, oldest first
  /// @param begin the state of the log at its new first file; empty if nothing was removed, or a
  ///     later reset says where the log begins
  record Dropped(List<Segment> segments, Optional<Segment.Start> begin) {}

  private static final class FileEntries {
    private final Segment segment;

    /// Whether the log was reset after this file was started: what was before no longer matters.
    private boolean resetSince;

    /// Whether recovery can start at this file: no later truncation reaches back before it.
    private boolean canBeFirst = true;

    private long firstIndex;
    private int count;
    private long[] locations = new long[64];

    FileEntries(Segment segment) {
      this.segment = segment;
    }
  }

  private final List<FileEntries> files = new ArrayList<>();
  private long firstIndex = 1;
  private long lastIndex;

  /// The offset of an entry in its file.
  static int offset(long location) {
    return (int) (location >>> Integer.SIZE);
  }

  /// The length of an entry's payload.
  static int payloadLength(long location) {
    return (int) location;
  }

  /// Lets the log begin after this index.
  synchronized void begin(long base) {
    firstIndex = base + 1;
    lastIndex = base;
  }

  /// Adds a file: entries appended from now on are in it.
  synchronized void add(Segment segment) {
    files.add(new FileEntries(segment));
  }

  /// All files, in order.
  synchronized List<Segment> segments() {
    return files.stream().map(file -> file.segment).toList();
  }

  /// Makes changes visible that are now written to the last file.
  synchronized void publish(List<Placed> changes) {
    for (Placed placed : changes) {
      Persist change = placed.change();
      change.reset().ifPresent(point -> reset(point.position().index()));
      if (change.truncateFrom() > 0) {
        truncateFrom(change.truncateFrom());
      }
      int at = placed.offset() + FrameHeader.BYTES + FrameWriter.bodyBeforeEntries(change);
      for (Entry entry : change.entries()) {
        append(entry.index(), at, entry.payload().length);
        at += EntryCodec.OVERHEAD_BYTES + entry.payload().length;
      }
    }
  }

  /// Forgets all entries; the log begins after this index. Their bytes stay on disk.
  synchronized void reset(long base) {
    for (FileEntries file : files) {
      file.count = 0;
      file.locations = new long[0];
      file.resetSince = true;
    }
    begin(base);
  }

  /// Forgets the entries from `index` on. Their bytes stay on disk.
  synchronized void truncateFrom(long index) {
    for (FileEntries file : files) {
      long before = file.segment.header().start().last().index();
      file.canBeFirst &= file.resetSince || index > before;
    }
    for (FileEntries file : files.reversed()) {
      if (file.count > 0 && file.firstIndex + file.count <= index) {
        break;
      }
      file.count = (int) Math.max(0, Math.min(file.count, index - file.firstIndex));
    }
    lastIndex = Math.min(lastIndex, index - 1);
  }

  /// Adds the next entry, which is in the last file.
  synchronized void append(long index, int offset, int payloadLength) {
    FileEntries file = files.getLast();
    if (file.count == 0) {
      file.firstIndex = index;
    }
    if (file.count == file.locations.length) {
      file.locations = Arrays.copyOf(file.locations, Math.max(64, file.count * 2));
    }
    file.locations[file.count++] = ((long) offset << Integer.SIZE) | payloadLength;
    lastIndex = index;
  }

  /// Number of the first file that entries after `upTo` need.
  synchronized long neededFor(long upTo) {
    for (int i = files.size() - 1; i > 0; i--) {
      if (files.get(i).canBeFirst && firstIndex(files.get(i)) <= upTo + 1) {
        return files.get(i).segment.header().number();
      }
    }
    return files.getFirst().segment.header().number();
  }

  /// Index of the first entry if the log began at this file.
  private long firstIndex(FileEntries file) {
    return file.resetSince ? firstIndex : file.segment.header().start().last().index() + 1;
  }

  /// Removes the files before this number, and their entries.
  ///
  /// @param number at most [#neededFor]
  synchronized Dropped drop(long number) {
    List<Segment> dropped = new ArrayList<>();
    while (files.getFirst().segment.header().number() < number) {
      dropped.add(files.removeFirst().segment);
    }
    FileEntries first = files.getFirst();
    if (dropped.isEmpty() || first.resetSince) {
      return new Dropped(dropped, Optional.empty());
    }
    firstIndex = firstIndex(first);
    return new Dropped(dropped, Optional.of(first.segment.header().start()));
  }

  /// Looks up the entries from `from` to at most `upTo`: as many as `maxBytes` allows, and at least
  /// one.
  ///
  /// @throws StorageException.OutOfRange when `from` is not in the log
  synchronized List<Span> find(long from, long upTo, long maxBytes) {
    if (from < firstIndex || from > lastIndex || upTo < from) {
      throw new StorageException.OutOfRange(from, upTo, firstIndex, lastIndex);
    }
    List<Span> spans = new ArrayList<>();
    long next = from;
    long left = maxBytes;
    for (FileEntries file : files.subList(fileOf(from), files.size())) {
      if (file.count == 0) {
        continue; // all its entries were truncated
      }
      int start = (int) (next - file.firstIndex);
      int end = start;
      while (end < file.count
          && file.firstIndex + end <= upTo
          && (left > 0 || file.firstIndex + end == from)) {
        left -= Entry.OVERHEAD_BYTES + payloadLength(file.locations[end]);
        if (left < 0 && file.firstIndex + end != from) {
          break;
        }
        end++;
      }
      if (end == start) {
        break;
      }
      spans.add(new Span(file.segment, next, Arrays.copyOfRange(file.locations, start, end)));
      next += end - start;
      if (end < file.count) {
        break;
      }
    }
    return spans;
  }

  private int fileOf(long index) {
    int low = 0;
    int high = files.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      // A file without entries counts as canBeFirst where the next file with entries does.
      if (firstIndexFrom(middle) <= index) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  private long firstIndexFrom(int position) {
    for (FileEntries file : files.subList(position, files.size())) {
      if (file.count > 0) {
        return file.firstIndex;
      }
    }
    return Long.MAX_VALUE;
  }
}
