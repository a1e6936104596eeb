package dengine.embedded.backup.archive;

import dengine.raft.Entry;
import dengine.raft.Membership;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/// What one file of an archive holds. `docs/internals/archive.md` describes the format.
///
/// @param after the entry before the first one
/// @param marks in the order in which they were taken; none is beyond the last entry
/// @param identity the cluster's random identity; 0 if it had none yet
public record ArchiveContent(
    Series series, EntryId after, List<Entry> entries, List<Mark> marks, long identity) {
  /// "dengarch" in ASCII.
  static final long MAGIC = 0x64656e6761726368L;

  static final int FORMAT = 1;

  /// Takes the place of an entry's kind after the last entry.
  static final byte END = 0;

  static final int MAX_MARKS = 1 << 16;

  /// A file is published once its entries have this [size][Entry#size].
  static final int FULL_BYTES = 8 << 20;

  /// No file is larger, with or without compression.
  static final int MAX_BYTES = 2 * FULL_BYTES + Entry.MAX_PAYLOAD_BYTES;

  /// The bytes are not a file of an archive that this release can read.
  public static final class Corrupt extends IOException {
    private static final long serialVersionUID = 1L;

    Corrupt(String why, @Nullable Throwable cause) {
      super(why, cause);
    }
  }

  /// What precedes the entries of a file.
  record Header(Series series, EntryId after) {}

  private interface Decoder<T> {
    T decode(Header header, DataInputStream rest) throws IOException;
  }

  /// Decodes a file, and verifies its checksum.
  public static ArchiveContent decode(byte[] file) throws Corrupt {
    return decode(file, ArchiveContent::readRest);
  }

  private static <T> T decode(byte[] file, Decoder<T> decoder) throws Corrupt {
    try (var in =
        new DataInputStream(
            new BufferedInputStream(
                new GZIPInputStream(new ByteArrayInputStream(file), 1 << 16)))) {
      require(in.readLong() == MAGIC, "it is not a file of an archive");
      int format = in.readInt();
      require(format == FORMAT, "it has format " + format + ", which needs a later release");
      var series = new Series(in.readLong(), in.readLong(), Instant.ofEpochMilli(in.readLong()));
      var after = new EntryId(in.readLong(), in.readLong(), in.readLong());
      require(after.index() >= 0, "it starts at a negative revision");
      return decoder.decode(new Header(series, after), in);
    } catch (EOFException truncated) {
      throw new Corrupt("it ends too early", truncated);
    } catch (IOException | IllegalArgumentException malformed) {
      throw new Corrupt(String.valueOf(malformed.getMessage()), malformed);
    }
  }

  /// Decodes the first bytes of a file, which no checksum confirms.
  static Header decodeHeader(byte[] start) throws Corrupt {
    return decode(start, (header, rest) -> header);
  }

  private static ArchiveContent readRest(Header header, DataInputStream in) throws IOException {
    List<Entry> entries = readEntries(in, header.after.index());
    List<Mark> marks = readMarks(in, header.after.index() + entries.size());
    long identity = in.readLong();
    require(in.read() < 0, "it has bytes after its end"); // this also verifies the checksum
    return new ArchiveContent(header.series, header.after, entries, marks, identity);
  }

  private static List<Entry> readEntries(DataInputStream in, long after) throws IOException {
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    for (byte kind = in.readByte(); kind != END; kind = in.readByte()) {
      long term = in.readLong();
      long time = in.readLong();
      int length = in.readInt();
      bytes += (long) Entry.OVERHEAD_BYTES + length;
      require(length >= 0 && bytes <= MAX_BYTES, "its entries are too large");
      entries.add(
          new Entry(
              after + entries.size() + 1, term, time, Entry.Kind.of(kind), in.readNBytes(length)));
    }
    return entries;
  }

  private static List<Mark> readMarks(DataInputStream in, long lastIndex) throws IOException {
    int count = in.readInt();
    require(count >= 0 && count <= MAX_MARKS, "it has too many marks");
    List<Mark> marks = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      marks.add(new Mark(in.readLong(), Instant.ofEpochMilli(in.readLong())));
      require(marks.getLast().revision() <= lastIndex, "it has a mark beyond its entries");
    }
    return marks;
  }

  private static void require(boolean condition, String otherwise) throws IOException {
    if (!condition) {
      throw new IOException(otherwise);
    }
  }

  /// The entry after which the next file starts.
  public EntryId last() {
    return entries.isEmpty() ? after : EntryId.of(entries.getLast());
  }

  /// Whether the file may be of this cluster. Unrelated clusters often have the same id, and their
  /// first entries are alike.
  boolean isOf(long clusterId, Membership members) {
    return series.clusterId() == clusterId
        && (identity == members.identity() || identity == 0 || members.identity() == 0);
  }

  /// Whether the file has an entry, or starts right after it.
  boolean holds(EntryId id) {
    return idAt(id.index()).filter(id::matches).isPresent();
  }

  /// The entry at an index, if the file has it or starts right after it.
  Optional<EntryId> idAt(long index) {
    long offset = index - after.index();
    if (offset < 0 || offset > entries.size()) {
      return Optional.empty();
    }
    return Optional.of(offset == 0 ? after : EntryId.of(entries.get((int) offset - 1)));
  }
}
