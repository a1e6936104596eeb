package dengine.kv.state;

import dengine.kv.encoding.BigEndian;
import dengine.kv.history.HistoryHeader;
import dengine.kv.history.HistoryView;
import dengine.kv.history.LoggedChange;
import dengine.kv.lease.LeaseTable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/// Writes the records of a key-value store as the stream that a snapshot holds; [StateInput] reads
/// it back. `docs/internals/disk-formats.md` describes the format.
///
/// Not thread-safe. Does not close the underlying stream.
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class StateOutput {

  /// The first version of the state machine whose snapshots consist of parts.
  ///
  /// @hidden
  public static final int PARTS_VERSION = 5;

  /// The part of an in-memory store's snapshot that has everything before the history's changes.
  ///
  /// @hidden
  public static final String RECORDS_PART = "records";

  /// Version byte of the format, and that of a state with leases.
  static final byte VERSION = 1;

  static final byte WITH_LEASES = 2;

  /// The same with the sessions of clients.
  static final byte WITH_SESSIONS = 3;

  /// A state with a history, and with or without leases and sessions.
  public static final byte WITH_HISTORY = 4;

  static final byte RECORD = 1;
  static final byte END = 2;
  static final byte LEASE = 3;
  static final byte SESSION = 4;
  static final byte HISTORY = 5;
  static final byte CHANGE = LoggedChange.TAG;
  static final byte HISTORY_END = 7;

  /// Kind, number, time to live, deadline.
  static final int LEASE_BYTES = 1 + 8 + 8 + 8;

  /// Magic, version, revision, time.
  public static final int HEADER_BYTES = 7 + 1 + 8 + 8;

  /// Kind, flags, lengths of key and value, create and mod revision, version.
  public static final int RECORD_BYTES = 1 + 1 + 2 + 4 + 8 + 8 + 8;

  /// Kind, number of records, digest.
  static final int END_BYTES = 1 + 8 + 8;

  /// In a record's flags: 8 bytes of deadline follow, before the key.
  static final byte HAS_DEADLINE = 1;

  private static final byte[] MAGIC = {'d', 'e', 'n', 'g', 'k', 'e', 'y'};
  private static final int BUFFER_BYTES = 1 << 16;

  private OutputStream out;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final StateDigest digest = new StateDigest();
  private int end;
  private long records;
  private long leasesDigest;
  private final long revision;
  private final HistoryView history;

  /// Writes the header, and the leases.
  ///
  /// @param revision of the store: index of the last applied entry
  /// @param time cluster time of that entry in milliseconds
  public StateOutput(OutputStream out, long revision, long time, List<LeaseTable.Stored> leases)
      throws IOException {
    this(out, revision, time, leases, HistoryView.EMPTY);
  }

  /// Writes the header and the leases of a state whose history follows the records.
  public StateOutput(
      OutputStream out,
      long revision,
      long time,
      List<LeaseTable.Stored> leases,
      HistoryView history)
      throws IOException {
    this.out = out;
    this.revision = revision;
    this.history = history;
    System.arraycopy(MAGIC, 0, buffer, 0, MAGIC.length);
    buffer[MAGIC.length] = hasContent(history) ? WITH_HISTORY : version(leases);
    BigEndian.LONG.set(buffer, MAGIC.length + 1, revision);
    BigEndian.LONG.set(buffer, MAGIC.length + 9, time);
    end = HEADER_BYTES;
    for (LeaseTable.Stored lease : leases) {
      ensureSpace(LEASE_BYTES);
      byte[] cache = lease.session();
      buffer[end] = cache.length == 0 ? LEASE : SESSION;
      BigEndian.LONG.set(buffer, end + 1, lease.id());
      BigEndian.LONG.set(buffer, end + 9, lease.ttl());
      BigEndian.LONG.set(buffer, end + 17, lease.deadline());
      end += LEASE_BYTES;
      if (cache.length > 0) {
        ensureSpace(Integer.BYTES);
        BigEndian.INT.set(buffer, end, cache.length);
        end += Integer.BYTES;
        ensureSpace(buffer.length);
        out.write(cache);
      }
      leasesDigest += lease.digest();
    }
  }

  private static boolean hasContent(HistoryView history) {
    return !history.header().equals(HistoryHeader.EMPTY);
  }

  private static byte version(List<LeaseTable.Stored> leases) {
    boolean hasSessions = leases.stream().anyMatch(lease -> lease.session().length > 0);
    return hasSessions ? WITH_SESSIONS : leases.isEmpty() ? VERSION : WITH_LEASES;
  }

  /// Writes the next record; keys must ascend.
  ///
  /// @param content holds the key at `at`, directly followed by the value
  /// @param deadline cluster time at which the record expires, 0 for never, or the negated id of
  ///     its lease
  public void add(
      byte[] content,
      int at,
      int keyLength,
      int valueLength,
      long create,
      long mod,
      long version,
      long deadline)
      throws IOException {
    digest.add(content, at, keyLength, valueLength, create, mod, version, deadline);
    records++;
    ensureSpace(RECORD_BYTES + Long.BYTES);
    buffer[end] = RECORD;
    buffer[end + 1] = deadline == 0 ? 0 : HAS_DEADLINE;
    BigEndian.SHORT.set(buffer, end + 2, (short) keyLength);
    BigEndian.INT.set(buffer, end + 4, valueLength);
    BigEndian.LONG.set(buffer, end + 8, create);
    BigEndian.LONG.set(buffer, end + 16, mod);
    BigEndian.LONG.set(buffer, end + 24, version);
    end += RECORD_BYTES;
    if (deadline != 0) {
      BigEndian.LONG.set(buffer, end, deadline);
      end += Long.BYTES;
    }
    write(content, at, keyLength + valueLength);
  }

  private void write(byte[] content, int at, int length) throws IOException {
    if (length > buffer.length / 2) {
      ensureSpace(buffer.length);
      out.write(content, at, length);
    } else {
      ensureSpace(length);
      System.arraycopy(content, at, buffer, end, length);
      end += length;
    }
  }

  /// A lower bound of the length of a stream with this many records.
  ///
  /// @param contentBytes the total length of their keys and values
  public static long minBytes(long records, long contentBytes) {
    return HEADER_BYTES + records * RECORD_BYTES + contentBytes + END_BYTES;
  }

  /// The length of a stream without a history.
  ///
  /// @param contentBytes the total length of the records' keys, values and deadlines
  public static long bytes(List<LeaseTable.Stored> leases, long records, long contentBytes) {
    long bytes = minBytes(records, contentBytes);
    for (LeaseTable.Stored lease : leases) {
      int cache = lease.session().length;
      bytes += LEASE_BYTES + (cache == 0 ? 0 : Integer.BYTES + cache);
    }
    return bytes;
  }

  /// The length of a stream without its history.
  ///
  /// @param before the length of what was written up to [#finishBeforeChanges]
  public static long bytesWithoutHistory(long before, boolean hasHistory) {
    return before - (hasHistory ? 1 + HistoryHeader.BYTES : 0) + END_BYTES;
  }

  /// Writes the end marker and flushes. A stream without the marker is treated as truncated.
  public void finish() throws IOException {
    CRC32C crc = new CRC32C();
    if (hasContent(history)) {
      HistoryHeader header = history.header();
      writeHistory(HISTORY, header.encode(), 0, HistoryHeader.BYTES, crc);
      try {
        history.records().scan(header.start(), change -> writeChange(change, crc));
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
    }
    writeEnd((int) crc.getValue());
  }

  /// Writes everything that precedes the history's changes, and flushes. Instead of [#finish], the
  /// caller then writes the changes and calls [#writeAfterChanges].
  public void finishBeforeChanges() throws IOException {
    if (hasContent(history)) {
      writeHistory(HISTORY, history.header().encode(), 0, HistoryHeader.BYTES, new CRC32C());
    }
    flush();
  }

  /// Writes everything that follows the history's changes to another stream, and flushes.
  ///
  /// @param historyChecksum the CRC32C of the history's header and changes, without their tags
  public void writeAfterChanges(OutputStream rest, int historyChecksum) throws IOException {
    out = rest;
    writeEnd(historyChecksum);
  }

  private void writeEnd(int historyChecksum) throws IOException {
    ensureSpace(1 + Integer.BYTES + END_BYTES);
    if (hasContent(history)) {
      buffer[end] = HISTORY_END;
      BigEndian.INT.set(buffer, end + 1, historyChecksum);
      end += 1 + Integer.BYTES;
    }
    buffer[end] = END;
    BigEndian.LONG.set(buffer, end + 1, records);
    BigEndian.LONG.set(buffer, end + 9, digest.value() + leasesDigest);
    end += END_BYTES;
    flush();
  }

  private void flush() throws IOException {
    ensureSpace(buffer.length);
    out.flush();
  }

  private boolean writeChange(LoggedChange change, CRC32C crc) {
    if (change.revision() > revision) {
      return false;
    }
    try {
      writeHistory(CHANGE, change.bytes(), change.at(), change.size(), crc);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void writeHistory(byte kind, byte[] content, int at, int length, CRC32C crc)
      throws IOException {
    ensureSpace(1);
    buffer[end++] = kind;
    write(content, at, length);
    crc.update(content, at, length);
  }

  static boolean hasMagic(byte[] header) {
    return Arrays.equals(header, 0, MAGIC.length, MAGIC, 0, MAGIC.length);
  }

  private void ensureSpace(int bytes) throws IOException {
    if (buffer.length - end < bytes) {
      out.write(buffer, 0, end);
      end = 0;
    }
  }
}
