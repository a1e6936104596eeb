package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.api.ClusterUnavailableException;
import dengine.api.KeyRange;
import dengine.api.log.SafeLogger;
import dengine.engine.spi.StorageException;
import dengine.kv.Limits;
import dengine.kv.history.ChangeLog;
import dengine.kv.history.ChangeReader;
import dengine.kv.history.History;
import dengine.kv.history.HistoryHeader;
import dengine.kv.history.HistoryView;
import dengine.kv.history.IndexEntry;
import dengine.kv.history.LoggedChange;
import dengine.kv.history.Position;
import dengine.rocksdb.RoutedBatch.Write;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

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

  static final byte CHANGE = 6;
  private static final byte INDEX = 7;
  private static final int POSITION_BYTES = Long.BYTES + Integer.BYTES;
  private static final int MAX_QUEUED_BYTES = 4 << 20;
  private static final byte[] NOTHING = {};

  private static final System.Logger LOG = SafeLogger.of(RocksStore.class.getName());

  /// Is told of failed reads, because watches read the history without the store.
  interface Failures {
    void report(Database source, StorageException failure);
  }

  private final Database database;
  private volatile Failures failures;
  private final HistorySpace space = new HistorySpace();
  private final History history = new History(this);
  private final List<Write> queued = new ArrayList<>();
  private long queuedBytes;
  private HistoryHeader stored = HistoryHeader.EMPTY;

  /// Whether the queue erases the history, which must not be written without the new header.
  private boolean isErasing;

  private boolean isLoading;
  private boolean lacksSpace;

  /// The lowest key that a record may have. Lower ones remain until [HistoryFiles] deletes them,
  /// and reads skip them.
  private volatile byte[] firstKey = {CHANGE};

  RocksChangeLog(Database database, Failures failures) {
    this.database = database;
    this.failures = failures;
  }

  /// Opens the stored history; null if the database has none.
  ///
  /// @param revision of the state
  static @Nullable RocksChangeLog open(Database database, long revision, Failures failures) {
    HistoryHeader header = readHeader(database, revision);
    if (header == null) {
      return null;
    }
    RocksChangeLog log = new RocksChangeLog(database, failures);
    log.stored = header;
    log.history.open(header);
    log.discardFrom(Position.startOf(revision + 1));
    return log;
  }

  /// The history of a database that does not change.
  static HistoryView viewOfReadOnly(Database database, long revision) {
    HistoryHeader header = readHeader(database, revision);
    return header == null
        ? HistoryView.EMPTY
        : new HistoryView(header, new RocksChangeLog(database, (source, failure) -> {}).at(null));
  }

  private static @Nullable HistoryHeader readHeader(Database database, long revision) {
    byte[] header = database.get(new byte[] {HEADER});
    return header == null
        ? null
        : HistoryHeader.decode(header, revision)
            .orElseThrow(() -> RocksErrors.corrupt(database.path, "an invalid history header"));
  }

  void reportTo(Failures other) {
    failures = other;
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
    // A crash may have left parts of an earlier attempt.
    queued.add(batch -> batch.deleteRange(new byte[] {CHANGE}, new byte[] {INDEX}));
    queued.add(batch -> batch.deleteRange(new byte[] {INDEX}, new byte[] {INDEX + 1}));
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

  /// Prepares for [History#load].
  void beginLoading() {
    isLoading = true;
  }

  /// Writes the remaining records. They only count once [#addTo] has written the header.
  void endLoading() {
    isLoading = false;
    flush(false);
  }

  /// Adds the queued writes and the header to a batch.
  void addTo(RoutedBatch batch) throws RocksDBException {
    addQueued(batch);
    HistoryHeader header = history.header();
    if (header.equals(HistoryHeader.EMPTY) && !stored.equals(HistoryHeader.EMPTY)) {
      batch.delete(new byte[] {HEADER});
    } else if (!header.equals(stored)) {
      batch.put(new byte[] {HEADER}, header.encode());
    }
    stored = header;
  }

  private void addQueued(RoutedBatch batch) throws RocksDBException {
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
    try (RoutedBatch batch = new RoutedBatch(database)) {
      if (withHeader) {
        addTo(batch);
      } else {
        addQueued(batch);
      }
      batch.write();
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
    if (!isLoading && change.kind() != LoggedChange.Kind.TIME && !hasSpaceFor(change)) {
      history.dropThrough(change.revision());
      return;
    }
    queued.add(batch -> batch.put(key(change.position()), change.bytes()));
    queuedBytes += change.size();
    if (queuedBytes >= MAX_QUEUED_BYTES && !isErasing) {
      flush(false);
    }
  }

  private boolean hasSpaceFor(LoggedChange change) {
    boolean admitted = space.admits(change.size(), database.disk);
    if (!admitted && !lacksSpace) {
      LOG.log(
          System.Logger.Level.WARNING,
          () ->
              ("event=history-dropped revision=%d free_bytes=%d detail=\"the disk is nearly full;"
                      + " this node keeps no history until it has free space again\"")
                  .formatted(change.revision(), database.disk.free()));
    }
    lacksSpace = !admitted;
    return admitted;
  }

  @Override
  public void dropBefore(Position position) {
    byte[] from = firstKey;
    byte[] to = key(position);
    if (Arrays.compareUnsigned(from, to) < 0) {
      boolean isOff = position.revision() == History.OFF;
      // Queued even if it adds nothing, so that the new header is written.
      queued.add(
          batch -> {
            if (isOff) {
              batch.deleteRange(new byte[] {CHANGE}, to);
            }
          });
      isErasing |= isOff && stored.floor() != History.OFF;
      firstKey = isOff ? from : to;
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
    byte[] wanted = key(from);
    byte[] first = firstKey;
    byte[] start = Arrays.compareUnsigned(wanted, first) < 0 ? first : wanted;
    iterate(retainCurrent(), null, true, start, new byte[] {INDEX}, changes(visitor));
  }

  /// Reads the records for a view, without filling the cache.
  ///
  /// @param snapshot of the current database, which the caller holds; null if that is read-only
  ChangeReader at(@Nullable Snapshot snapshot) {
    return (from, visitor) -> {
      database.retain();
      iterate(database, snapshot, false, key(from), new byte[] {INDEX}, changes(visitor));
    };
  }

  private Predicate<RocksIterator> changes(Predicate<LoggedChange> visitor) {
    return found -> visitor.test(change(found.value()));
  }

  @Override
  public void scanIndex(IndexEntry from, @Nullable Bytes end, Predicate<IndexEntry> visitor) {
    iterate(
        retainCurrent(),
        null,
        true,
        key(from),
        indexPosition(end),
        found -> visitor.test(indexEntry(found.key())));
  }

  @Override
  public @Nullable Bytes lastIndexedKey(KeyRange keys) {
    Bytes from = Bytes.wrap(indexPosition(keys.from()));
    Bytes end = Bytes.wrap(indexPosition(keys.to().orElse(null)));
    Database source = retainCurrent();
    Family family = Family.of(from.unsafeArray());
    try (var last =
        BoundedIterator.between(source, family, null, Direction.DESCENDING, end, from, 0)) {
      source.check(last.entries);
      return last.entries.isValid() ? indexEntry(last.entries.key()).key() : null;
    } catch (StorageException unreadable) {
      failures.report(source, unreadable);
      throw unreadable;
    } finally {
      source.release();
    }
  }

  /// The position before the index entries of a key, or after all entries for null.
  private static byte[] indexPosition(@Nullable Bytes key) {
    return key == null ? new byte[] {INDEX + 1} : key(new IndexEntry(key, Position.startOf(0)));
  }

  private Database retainCurrent() {
    if (!database.tryRetain()) {
      throw new ClusterUnavailableException("this node has just replaced its data; try again");
    }
    return database;
  }

  /// Reads a range, and then releases the database.
  private void iterate(
      Database source,
      @Nullable Snapshot snapshot,
      boolean fillsCache,
      byte[] from,
      byte[] end,
      Predicate<RocksIterator> visitor) {
    try (var bounded =
        fillsCache
            ? new BoundedIterator(source, Family.of(from), snapshot, end)
            : BoundedIterator.bulk(source, Family.of(from), snapshot, end)) {
      RocksIterator entries = bounded.entries;
      entries.seek(from);
      while (entries.isValid() && visitor.test(entries)) {
        entries.next();
      }
      source.check(entries);
    } catch (StorageException unreadable) {
      failures.report(source, unreadable);
      throw unreadable;
    } finally {
      source.release();
    }
  }

  private LoggedChange change(byte[] value) {
    LoggedChange change = new LoggedChange(value, 0);
    if (value.length < LoggedChange.HEADER_BYTES
        || change.headerFault(Limits.LONGEST_VALUE) != null
        || change.size() != value.length) {
      throw RocksErrors.corrupt(database.path, "an invalid change in the history");
    }
    return change;
  }

  static byte[] key(Position position) {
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
      throw RocksErrors.corrupt(database.path, "an invalid entry in the index of the history");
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
