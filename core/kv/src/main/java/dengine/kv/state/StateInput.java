package dengine.kv.state;

import dengine.kv.Limits;
import dengine.kv.dedup.DeduplicationCache;
import dengine.kv.encoding.BigEndian;
import dengine.kv.encoding.EncodedCommand;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.history.History;
import dengine.kv.history.HistoryHeader;
import dengine.kv.history.LoggedChange;
import dengine.kv.history.Position;
import dengine.kv.lease.LeaseTable;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongUnaryOperator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// Reads the stream that [StateOutput] wrote, record by record, and verifies it: the stream is the
/// complete state at the requested revision, or an [IOException] says what is wrong and at which
/// byte. The digest comes last, so do not commit any record until [#next()] has returned false.
///
/// Holds one record at a time, in memory that grows with the bytes received: a corrupt length
/// cannot make it allocate more. Not thread-safe. Does not close the underlying stream.
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class StateInput {

  private static final int BUFFER_BYTES = 1 << 16;
  private static final int VERSION_AT = StateOutput.HEADER_BYTES - 17;

  private final InputStream in;
  private final long revision;
  private final StateDigest digest = new StateDigest();
  private final byte[] buffer = new byte[BUFFER_BYTES];

  /// The unread bytes in the buffer: `[from, upTo)`.
  private int from;

  private int upTo;

  /// Bytes read from the stream below, those still in the buffer included.
  private long received;

  private byte[] content = new byte[1 << 12];

  /// Where the current record's key and value are: in the buffer, or else in [#content].
  private byte[] source = content;

  private int sourceAt;
  private byte[] previousKey = {};
  private int previousKeyLength;
  private int keyLength;
  private int valueLength;
  private long create;
  private long mod;
  private long version;
  private long deadline;
  private long records;
  private boolean ended;
  private final boolean hasHistory;
  private @Nullable History history;
  private LongUnaryOperator maxHistoryBytes = unused -> 0;
  private final Map<Long, LeaseTable.Stored> leases = new LinkedHashMap<>();

  /// Reads and checks the header.
  ///
  /// @param revision that the state must have
  /// @param time cluster time that the state must have
  public StateInput(InputStream in, long revision, long time) throws IOException {
    this.in = in;
    this.revision = revision;
    require(StateOutput.HEADER_BYTES, "the header");
    if (!StateOutput.hasMagic(buffer)) {
      throw malformed(0, "wrong magic number: this is not a key-value state");
    }
    byte format = buffer[VERSION_AT];
    if (format < StateOutput.VERSION || format > StateOutput.WITH_HISTORY) {
      throw malformed(
          VERSION_AT,
          "format version "
              + (buffer[VERSION_AT] & 0xff)
              + ", but this release reads "
              + StateOutput.VERSION
              + " to "
              + StateOutput.WITH_HISTORY
              + ": use the release that wrote it");
    }
    long writtenAt = (long) BigEndian.LONG.get(buffer, VERSION_AT + 1);
    if (writtenAt != revision) {
      throw malformed(VERSION_AT + 1, "state at revision " + writtenAt + " instead of " + revision);
    }
    long writtenTime = (long) BigEndian.LONG.get(buffer, VERSION_AT + 9);
    if (writtenTime != time) {
      throw malformed(
          VERSION_AT + 9, "state at cluster time " + writtenTime + " instead of " + time);
    }
    from = StateOutput.HEADER_BYTES;
    hasHistory = format == StateOutput.WITH_HISTORY;
    if (format != StateOutput.VERSION) {
      readLeases(format);
    }
  }

  /// Whether a history follows the records.
  public boolean hasHistory() {
    return hasHistory;
  }

  private void readLeases(byte format) throws IOException {
    long last = hasHistory ? 0 : lease(0);
    while (isLeaseNext()) {
      last = lease(last);
    }
    boolean hasSessions = leases.values().stream().anyMatch(one -> one.session().length > 0);
    if (!hasHistory && hasSessions != (format == StateOutput.WITH_SESSIONS)) {
      throw malformed(
          position(), "format version " + format + " is inconsistent with the stored leases");
    }
  }

  private boolean isLeaseNext() throws IOException {
    require(1, "a lease, a record or the end");
    return buffer[from] == StateOutput.LEASE || buffer[from] == StateOutput.SESSION;
  }

  /// @param last the lease before it, whose number must be lower
  private long lease(long last) throws IOException {
    require(StateOutput.LEASE_BYTES, "a lease");
    long id = (long) BigEndian.LONG.get(buffer, from + 1);
    long ttl = (long) BigEndian.LONG.get(buffer, from + 9);
    long expiresAt = (long) BigEndian.LONG.get(buffer, from + 17);
    boolean isSession = buffer[from] == StateOutput.SESSION;
    if ((buffer[from] != StateOutput.LEASE && !isSession)
        || id <= last
        || ttl < 1
        || ttl > Limits.LONGEST_TTL_MILLIS
        || expiresAt < 0) {
      throw malformed(
          position(),
          "invalid or out-of-order lease "
              + id
              + " with TTL "
              + ttl
              + " ms and deadline "
              + expiresAt
              + " after lease "
              + last);
    }
    from += StateOutput.LEASE_BYTES;
    LeaseTable.Stored stored =
        isSession
            ? new LeaseTable.Stored(id, ttl, expiresAt, deduplicationCache())
            : new LeaseTable.Stored(id, ttl, expiresAt);
    if (!stored.isValid()) {
      throw malformed(position(), "the deduplication cache of session " + id + " is invalid");
    }
    leases.put(id, stored);
    return id;
  }

  private byte[] deduplicationCache() throws IOException {
    require(Integer.BYTES, "the length of a deduplication cache");
    int length = (int) BigEndian.INT.get(buffer, from);
    if (length < 1 || length > DeduplicationCache.MAX_ENCODED_BYTES) {
      throw malformed(
          position(),
          "a deduplication cache with an invalid length of "
              + Integer.toUnsignedString(length)
              + " bytes");
    }
    from += Integer.BYTES;
    byte[] cache = new byte[length];
    int filled = 0;
    while (filled < length) {
      require(1, "a deduplication cache");
      int chunk = Math.min(length - filled, upTo - from);
      System.arraycopy(buffer, from, cache, filled, chunk);
      filled += chunk;
      from += chunk;
    }
    return cache;
  }

  /// The leases in ascending order, known before the first record.
  public Collection<LeaseTable.Stored> leases() {
    return leases.values();
  }

  /// Makes the last call of [#next()] load the state's history, if it has one. Otherwise the
  /// history is verified and skipped.
  ///
  /// @param maxBytes given the size of the data, the size above which old changes are dropped
  public void loadHistoryInto(History empty, LongUnaryOperator maxBytes) {
    history = empty;
    maxHistoryBytes = maxBytes;
  }

  /// Reads the next record.
  ///
  /// @return false at the end of the stream, which is then known to be complete and intact
  public boolean next() throws IOException {
    return advance(false);
  }

  /// Like [#next()], but avoids a copy: points a put at the record's key and value, instead of
  /// filling [#content]. They are valid until the next call.
  public boolean next(EncodedCommand put) throws IOException {
    if (!advance(true)) {
      return false;
    }
    put.setPut(source, keyLength, valueLength, deadline);
    put.keyAt += sourceAt;
    put.valueAt += sourceAt;
    return true;
  }

  private boolean advance(boolean inPlace) throws IOException {
    if (ended) {
      return false;
    }
    require(1, "a record or the end");
    if (buffer[from] == (hasHistory ? StateOutput.HISTORY : StateOutput.END)) {
      if (hasHistory) {
        readHistory();
      }
      end();
      return false;
    }
    long at = position();
    if (buffer[from] != StateOutput.RECORD) {
      throw malformed(at, "unknown kind of record " + (buffer[from] & 0xff));
    }
    readRecord(inPlace);
    int keyEnd = sourceAt + keyLength;
    if (records > 0
        && Arrays.compareUnsigned(previousKey, 0, previousKeyLength, source, sourceAt, keyEnd)
            >= 0) {
      throw malformed(at, "the record's key is not greater than the previous key");
    }
    keepKey();
    digest.add(source, sourceAt, keyLength, valueLength, create, mod, version, deadline);
    records++;
    return true;
  }

  /// The current record's key, directly followed by its value. [#next()] overwrites the array.
  public byte[] content() {
    return content;
  }

  /// The key's length in bytes; 0 for the record that holds the access rules.
  public int keyLength() {
    return keyLength;
  }

  /// The value's length in bytes.
  public int valueLength() {
    return valueLength;
  }

  /// Revision of the write that created the key.
  public long create() {
    return create;
  }

  /// Revision of the last write to the key.
  public long mod() {
    return mod;
  }

  /// Number of writes to the key since it was created.
  public long version() {
    return version;
  }

  /// The cluster time at which the key expires, 0 for never, or the negated id of its lease.
  public long deadline() {
    return deadline;
  }

  /// Number of records so far.
  public long records() {
    return records;
  }

  private void readRecord(boolean inPlace) throws IOException {
    require(StateOutput.RECORD_BYTES, "a record's header");
    header(position());
    int length = keyLength + valueLength;
    if (inPlace && length <= upTo - from) {
      source = buffer;
      sourceAt = from;
      from += length;
    } else {
      fill(0, length, keyLength, "a record's key", "a record's value");
      source = content;
      sourceAt = 0;
    }
  }

  private void keepKey() {
    if (previousKey.length < keyLength) {
      previousKey = new byte[Math.min(Limits.LONGEST_KEY, 2 * keyLength)];
    }
    System.arraycopy(source, sourceAt, previousKey, 0, keyLength);
    previousKeyLength = keyLength;
  }

  private void header(long at) throws IOException {
    byte flags = buffer[from + 1];
    if ((flags & ~StateOutput.HAS_DEADLINE) != 0) {
      throw malformed(at + 1, "unknown flags " + (flags & 0xff));
    }
    keyLength = (short) BigEndian.SHORT.get(buffer, from + 2) & 0xffff;
    if (keyLength == 0 && records > 0) {
      throw malformed(at + 2, "an empty key that is not the first key");
    }
    valueLength = (int) BigEndian.INT.get(buffer, from + 4);
    if (valueLength < 0 || valueLength > Limits.LONGEST_VALUE) {
      throw malformed(
          at + 4,
          "a value of "
              + Integer.toUnsignedString(valueLength)
              + " bytes, permitted: 0 to "
              + Limits.LONGEST_VALUE);
    }
    create = (long) BigEndian.LONG.get(buffer, from + 8);
    mod = (long) BigEndian.LONG.get(buffer, from + 16);
    version = (long) BigEndian.LONG.get(buffer, from + 24);
    if (create < 1 || create > mod || mod > revision) {
      throw malformed(
          at + 8,
          "revisions "
              + create
              + " and "
              + mod
              + " of a record in a state of revision "
              + revision);
    }
    // Every write has an index of its own.
    if (version < 1 || version - 1 > mod - create) {
      throw malformed(
          at + 24, "version " + version + " of a record of revisions " + create + " to " + mod);
    }
    from += StateOutput.RECORD_BYTES;
    deadline = 0;
    if (flags == StateOutput.HAS_DEADLINE) {
      require(Long.BYTES, "a record's deadline");
      deadline = (long) BigEndian.LONG.get(buffer, from);
      if (deadline == StoredDeadline.NONE
          || (StoredDeadline.isLease(deadline)
              && !leases.containsKey(StoredDeadline.lease(deadline)))) {
        throw malformed(
            at + StateOutput.RECORD_BYTES, "a deadline of " + deadline + ", which no key can have");
      }
      from += Long.BYTES;
    }
  }

  /// Reads into `content[start, length)`. The two names say what is missing if the stream ends
  /// before or after `split`.
  private void fill(int start, int length, int split, String first, String second)
      throws IOException {
    int filled = start;
    while (filled < length) {
      if (filled == content.length) {
        // Doubled as bytes arrive: a corrupt length alone must not allocate memory.
        content = Arrays.copyOf(content, (int) Math.min(length, 2L * content.length));
      }
      if (from == upTo) {
        require(1, filled < split ? first : second);
      }
      int chunk = Math.min(Math.min(length, content.length) - filled, upTo - from);
      System.arraycopy(buffer, from, content, filled, chunk);
      filled += chunk;
      from += chunk;
    }
  }

  private void readHistory() throws IOException {
    long maxBytes = maxHistoryBytes.applyAsLong(position());
    from++;
    fill(0, HistoryHeader.BYTES, 0, "", "the history's header");
    CRC32C crc = new CRC32C();
    crc.update(content, 0, HistoryHeader.BYTES);
    HistoryHeader header =
        HistoryHeader.decode(Arrays.copyOf(content, HistoryHeader.BYTES), revision)
            .orElseThrow(() -> malformed(position(), "an invalid history header"));
    if (history != null) {
      history.open(header);
    }
    Position last = null;
    for (require(1, "the history"); buffer[from] == StateOutput.CHANGE; require(1, "the history")) {
      LoggedChange change = readChange();
      Position at = change.position();
      if (at.revision() > revision
          || (last == null ? at.isBefore(header.start()) : !last.isBefore(at))) {
        throw malformed(position(), "a change at revision " + at.revision() + " is out of order");
      }
      last = at;
      crc.update(change.bytes(), change.at(), change.size());
      if (history != null) {
        history.load(change, maxBytes);
      }
    }
    require(1 + Integer.BYTES, "the history's checksum");
    if (buffer[from] != StateOutput.HISTORY_END
        || (int) BigEndian.INT.get(buffer, from + 1) != (int) crc.getValue()) {
      throw malformed(position(), "the history does not match its checksum");
    }
    from += 1 + Integer.BYTES;
  }

  /// The change is valid until the next read.
  private LoggedChange readChange() throws IOException {
    long at = position();
    from++;
    LoggedChange buffered = new LoggedChange(buffer, from);
    if (upTo - from >= LoggedChange.HEADER_BYTES
        && buffered.headerFault(Limits.LONGEST_VALUE) == null
        && upTo - from >= buffered.size()) {
      from += buffered.size();
      return buffered;
    }
    fill(0, LoggedChange.HEADER_BYTES, 0, "", "a change's header");
    LoggedChange header = new LoggedChange(content, 0);
    String fault = header.headerFault(Limits.LONGEST_VALUE);
    if (fault != null) {
      throw malformed(at, fault);
    }
    fill(LoggedChange.HEADER_BYTES, header.size(), 0, "", "a change");
    return new LoggedChange(content, 0);
  }

  private void end() throws IOException {
    require(StateOutput.END_BYTES, "the end of the stream");
    long at = position();
    if (buffer[from] != StateOutput.END) {
      throw malformed(at, "unknown kind of record " + (buffer[from] & 0xff));
    }
    long count = (long) BigEndian.LONG.get(buffer, from + 1);
    if (count != records) {
      throw malformed(at + 1, count + " records declared, but found " + records);
    }
    long leasesDigest = LeaseTable.digestOf(leases.values());
    if ((long) BigEndian.LONG.get(buffer, from + 9) != digest.value() + leasesDigest) {
      throw malformed(at + 9, "the records do not match their digest: some of them are corrupt");
    }
    from += StateOutput.END_BYTES;
    // Read to the very end: only there does the snapshot file below verify its own checksum.
    if (from < upTo || in.read() != -1) {
      throw malformed(position(), "unexpected bytes after the end");
    }
    ended = true;
  }

  /// Reads until this many bytes are in the buffer, at `from`.
  private void require(int bytes, String what) throws IOException {
    if (upTo - from >= bytes) {
      return;
    }
    System.arraycopy(buffer, from, buffer, 0, upTo - from);
    upTo -= from;
    from = 0;
    while (upTo < bytes) {
      int read = in.read(buffer, upTo, buffer.length - upTo);
      if (read < 0) {
        throw malformed(received, "truncated while reading " + what);
      }
      upTo += read;
      received += read;
    }
  }

  /// The offset in the stream of the first byte that has not been parsed.
  public long position() {
    return received - (upTo - from);
  }

  private static IOException malformed(long at, String what) {
    return new IOException("malformed key-value state at byte " + at + ": " + what);
  }
}
