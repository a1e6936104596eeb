package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.engine.spi.StorageException;
import dengine.kv.Limits;
import dengine.kv.history.ChangeLog;
import dengine.kv.history.ChangeReader;
import dengine.kv.history.History;
import dengine.kv.history.HistoryHeader;
import dengine.kv.history.IndexEntry;
import dengine.kv.history.LoggedChange;
import dengine.kv.history.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;

/// The history in the database, which is written in the same batch as the changes:
///
/// ```
/// 05                                the HistoryHeader
/// 06 revision:8 ordinal:4           a LoggedChange
/// 07 key 00 00 revision:8 ordinal:4 an index entry, without a value
/// ```
///
/// In an index entry, each zero byte of the key is followed by `ff`, which keeps the order of keys.
///
/// Writes are queued until [#addTo] or [#flush]. One batch may replace more data than fits in
/// memory, so a long queue is written ahead, without the header. After a crash, [#open] removes
/// those changes. Reads see the latest contents of the database.
final class RocksChangeLog implements ChangeLog {

  /// It also stops iterators over the leases before they reach the tombstones of the history.
  static final byte HEADER = 5;

  private static final byte CHANGE = 6;
  private static final byte INDEX = 7;
  private static final int POSITION_BYTES = Long.BYTES + Integer.BYTES;
  private static final int MAX_QUEUED_BYTES = 4 << 20;
  private static final byte[] NOTHING = {};

  private interface Write {
    void addTo(WriteBatch batch) throws RocksDBException;
  }

  private final Database database;
  private final Consumer<StorageException> onFailure;
  private final History history = new History(this);
  private final List<Write> queued = new ArrayList<>();
  private long queuedBytes;
  private HistoryHeader stored = HistoryHeader.EMPTY;

  /// Whether the queue erases the history, which must not be written without the new header.
  private boolean isErasing;

  /// The lowest key that a record may have. Ranges that were deleted are not deleted again.
  private byte[] firstKey = {CHANGE};

  /// @param onFailure is told of failed reads, because watches read the history without the store
  RocksChangeLog(Database database, Consumer<StorageException> onFailure) {
    this.database = database;
    this.onFailure = onFailure;
  }

  /// Opens the stored history; null if the database has none.
  ///
  /// @param revision of the state
  static @Nullable RocksChangeLog open(
      Database database, long revision, Consumer<StorageException> onFailure) {
    byte[] header = database.get(new byte[] {HEADER});
    if (header == null) {
      return null;
    }
    RocksChangeLog log = new RocksChangeLog(database, onFailure);
    log.stored =
        HistoryHeader.decode(header, revision)
            .orElseThrow(() -> RocksErrors.damaged(database.path, "an invalid history header"));
    log.history.open(log.stored);
    log.discardFrom(Position.startOf(revision + 1));
    return log;
  }

  /// Removes the changes that were written ahead of a batch that never completed.
  private void discardFrom(Position start) {
    if (first(start) == null) {
      return;
    }
    scan(
        start,
        change -> {
          removeFromIndex(new IndexEntry(change.key(), change.position()));
          return true;
        });
    queued.add(batch -> batch.deleteRange(key(start), new byte[] {INDEX}));
    flush(false);
  }

  /// Copies a history from memory into this empty one, and returns the copy.
  History copy(History inMemory) {
    beginLoading();
    history.open(inMemory.header());
    inMemory
        .log()
        .scan(
            inMemory.header().start(),
            change -> {
              history.load(change, Long.MAX_VALUE);
              return true;
            });
    endLoading();
    return history;
  }

  History history() {
    return history;
  }

  /// Whether the database has a history, which releases before 0.3.0 cannot read.
  boolean isStored() {
    return !stored.equals(HistoryHeader.EMPTY);
  }

  /// Prepares for [History#load]. A crash may have left parts of an earlier attempt.
  void beginLoading() {
    queued.add(batch -> batch.deleteRange(new byte[] {CHANGE}, new byte[] {INDEX + 1}));
  }

  /// Writes the remaining records. They only count once [#addTo] has written the header.
  void endLoading() {
    flush(false);
  }

  /// Adds the queued writes and the header to a batch.
  void addTo(WriteBatch batch) throws RocksDBException {
    addQueued(batch);
    HistoryHeader header = history.header();
    if (header.equals(HistoryHeader.EMPTY) && isStored()) {
      batch.delete(new byte[] {HEADER});
    } else if (!header.equals(stored)) {
      batch.put(new byte[] {HEADER}, header.encode());
    }
    stored = header;
  }

  private void addQueued(WriteBatch batch) throws RocksDBException {
    for (Write write : queued) {
      write.addTo(batch);
    }
    queued.clear();
    queuedBytes = 0;
    isErasing = false;
  }

  /// Writes what [History#collectGarbage] has queued, and returns whether there was anything.
  boolean flush() {
    boolean any = !queued.isEmpty();
    if (any) {
      flush(true);
    }
    return any;
  }

  private void flush(boolean withHeader) {
    try (WriteBatch batch = new WriteBatch()) {
      if (withHeader) {
        addTo(batch);
      } else {
        addQueued(batch);
      }
      database.write(batch);
    } catch (RocksDBException e) {
      throw RocksErrors.of("building a write batch for the history", database.path, e);
    }
  }

  @Override
  public LoggedChange reserve(int size) {
    return new LoggedChange(new byte[size], 0);
  }

  @Override
  public void append(LoggedChange change) {
    queued.add(batch -> batch.put(key(change.position()), change.bytes()));
    queuedBytes += change.size();
    if (queuedBytes >= MAX_QUEUED_BYTES && !isErasing) {
      flush(false);
    }
  }

  @Override
  public void dropBefore(Position position) {
    byte[] from = firstKey;
    byte[] to = key(position);
    if (Arrays.compareUnsigned(from, to) < 0) {
      queued.add(batch -> batch.deleteRange(from, to));
      isErasing |= position.revision() == History.OFF && stored.floor() != History.OFF;
      firstKey = position.revision() == History.OFF ? from : to;
    }
  }

  @Override
  public void addToIndex(IndexEntry entry) {
    queued.add(batch -> batch.put(key(entry), NOTHING));
  }

  @Override
  public void removeFromIndex(IndexEntry entry) {
    queued.add(batch -> batch.delete(key(entry)));
  }

  @Override
  public void scan(Position from, Predicate<LoggedChange> visitor) {
    at(null).scan(from, visitor);
  }

  /// Reads the records as a snapshot has them; null for the latest ones.
  ChangeReader at(@Nullable Snapshot snapshot) {
    return (from, visitor) ->
        iterate(
            snapshot, key(from), new byte[] {INDEX}, found -> visitor.test(change(found.value())));
  }

  @Override
  public void scanIndex(IndexEntry from, @Nullable Bytes end, Predicate<IndexEntry> visitor) {
    byte[] bound =
        end == null ? new byte[] {INDEX + 1} : key(new IndexEntry(end, Position.startOf(0)));
    iterate(null, key(from), bound, found -> visitor.test(indexEntry(found.key())));
  }

  /// The upper bound keeps the iterator from passing over tombstones beyond the range.
  private void iterate(
      @Nullable Snapshot snapshot, byte[] from, byte[] end, Predicate<RocksIterator> visitor) {
    if (!database.tryRetain()) {
      throw new ClusterUnavailableException("this node has just replaced its data; try again");
    }
    try (Slice bound = new Slice(end);
        ReadOptions options = new ReadOptions().setIterateUpperBound(bound);
        RocksIterator entries =
            database.db.newIterator(options.setSnapshot(snapshot).setFillCache(snapshot == null))) {
      entries.seek(from);
      while (entries.isValid() && visitor.test(entries)) {
        entries.next();
      }
      database.check(entries);
    } catch (StorageException unreadable) {
      onFailure.accept(unreadable);
      throw unreadable;
    } finally {
      database.release();
    }
  }

  private LoggedChange change(byte[] value) {
    LoggedChange change = new LoggedChange(value, 0);
    if (value.length < LoggedChange.HEADER_BYTES
        || change.headerFault(Limits.LONGEST_VALUE) != null
        || change.size() != value.length) {
      throw RocksErrors.damaged(database.path, "an invalid change in the history");
    }
    return change;
  }

  private static byte[] key(Position position) {
    return put(ByteBuffer.allocate(1 + POSITION_BYTES).put(CHANGE), position);
  }

  private static byte[] key(IndexEntry entry) {
    ByteBuffer key = ByteBuffer.allocate(3 + 2 * entry.key().length() + POSITION_BYTES).put(INDEX);
    for (byte next : entry.key().unsafeArray()) {
      key.put(next);
      if (next == 0) {
        key.put((byte) 0xff);
      }
    }
    return put(key.putShort((short) 0), entry.position());
  }

  private static byte[] put(ByteBuffer key, Position position) {
    key.putLong(position.revision()).putInt(position.ordinal());
    byte[] bytes = new byte[key.position()];
    key.flip().get(bytes);
    return bytes;
  }

  private IndexEntry indexEntry(byte[] stored) {
    int positionAt = stored.length - POSITION_BYTES;
    if (positionAt < 3) {
      throw RocksErrors.damaged(database.path, "an invalid entry in the index of the history");
    }
    ByteBuffer key = ByteBuffer.allocate(positionAt);
    for (int i = 1; i < positionAt - 2; i += stored[i] == 0 ? 2 : 1) {
      key.put(stored[i]);
    }
    ByteBuffer position = ByteBuffer.wrap(stored, positionAt, POSITION_BYTES);
    return new IndexEntry(
        Bytes.wrap(Arrays.copyOf(key.array(), key.position())),
        new Position(position.getLong(), position.getInt()));
  }
}
