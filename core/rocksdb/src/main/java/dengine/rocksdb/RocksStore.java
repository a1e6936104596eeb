package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.KeyValue;
import dengine.api.LeaseStatus;
import dengine.api.Page;
import dengine.api.RangeResult;
import dengine.api.Scan;
import dengine.api.Values;
import dengine.engine.file.PortableFiles;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.MetaStore;
import dengine.engine.spi.StorageException;
import dengine.kv.ExpiryBudget;
import dengine.kv.Footprint;
import dengine.kv.KeyValueStore;
import dengine.kv.Limits;
import dengine.kv.PageBuilder;
import dengine.kv.PastVersions;
import dengine.kv.RangeCollector;
import dengine.kv.StateInput;
import dengine.kv.VersionHistory;
import dengine.kv.access.AccessRules;
import dengine.kv.history.History;
import dengine.kv.history.HistoryView;
import dengine.kv.history.MemoryChangeLog;
import dengine.kv.lease.Growth;
import dengine.kv.lease.LeaseTable;
import dengine.kv.watch.ChangeRecorder;
import dengine.rocksdb.DeadlineIndex.Due;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The key-value store on RocksDB, for more data than fits into memory. It behaves like the
/// in-memory store, and reads and writes the same snapshots.
///
/// **Durability.** RocksDB's own write-ahead log is off, because the engine's log has everything. A
/// batch and its applied index are written atomically. So after a crash the store is as it was
/// after some earlier batch; [#appliedIndex] says which, and the engine applies the log from there.
/// The log may be compacted up to a snapshot, so everything that a view has written, or [#restore]
/// has read, is durable when the call returns.
///
/// **Reading.** After each batch the store publishes a RocksDB snapshot. Every read uses one
/// snapshot, so no read sees part of a batch.
///
/// **History.** A durable [VersionHistory] is in the database, and is written with each batch.
///
/// **Restoring** builds a new database alongside the old one. Meanwhile it needs disk space for
/// both, and a second cache and write buffers. The new database replaces the old one once it is
/// complete; after a crash at any point, one of the two is there.
///
/// **Ownership.** Each write also stores the node and data directory that it was made for, and the
/// term and time of its entry. The engine uses these to detect a state that is ahead of its log
/// after a power cut, or was copied from elsewhere; it discards such a state and rebuilds it.
///
/// **Failures.** After a failed write, all later ones fail with the same cause, and the next start
/// finds out what is on disk. A failed read throws a [StorageException] to its caller. If either
/// finds corruption, the store also reports it to the node, which may then repair the store with
/// [#restore]. The corrupt database is kept in the subdirectory `corrupt`.
public final class RocksStore implements KeyValueStore {

  private static final System.Logger LOG = System.getLogger(RocksStore.class.getName());

  private final RocksOptions options;
  private final ManualCompaction compaction = new ManualCompaction();
  private final DiskQuota quota;
  private final StateDirectory directory;
  private final Growth growth = new Growth(new RecordSizes());

  /// Held by the store; null when closed. Belongs to the writer thread.
  private @Nullable Database database;

  /// Held by the store; null when closed.
  private volatile @Nullable ReadSnapshot published;

  /// The first failed write.
  private @Nullable RuntimeException failure;

  /// Stored with every write from now on. Belongs to the writer thread.
  private AppliedPosition.Owner owner;

  private final ExpiryBudget budget;

  /// The first entry of the deadline index.
  private volatile Due nextDue;

  private volatile MemoryBudget memory = MemoryBudget.wholeHeap();
  private volatile Consumer<Throwable> corruption = unused -> {};
  private ChangeRecorder changes = ChangeRecorder.NOBODY;
  private volatile VersionHistory history = new VersionHistory(VersionHistory.Bounds.NONE);

  /// The leases of the present state.
  private volatile LeaseTable leases;

  private RocksStore(
      RocksOptions options, ExpiryBudget budget, StateDirectory directory, Database database) {
    this.options = options;
    this.quota = new DiskQuota(options.directory(), options.limits().maxDataBytes());
    this.budget = budget;
    this.directory = directory;
    this.database = database;
    byte[] stored = database.get(AppliedPosition.KEY);
    AppliedPosition applied = AppliedPosition.read(database);
    owner = applied.owner();
    nextDue =
        AppliedPosition.isOutdated(stored) ? Due.NEVER : DeadlineIndex.first(database, Due.FIRST);
    leases = LeaseRecords.read(database);
    leases.continueAfter(applied.term());
    RocksChangeLog past =
        RocksChangeLog.open(
            database, applied.revision(), failed -> reportIfCorrupt(database, failed));
    if (past != null) {
      past.history().collectGarbage();
      history.continueWith(past.history());
    }
    published = new ReadSnapshot(database, applied, nextDue, leases);
  }

  /// Opens the store in its directory, or creates an empty one there.
  ///
  /// @throws StorageException if the directory cannot be used; the message says why and what to do
  public static RocksStore open(RocksOptions options) {
    return open(options, ExpiryBudget.DEFAULT);
  }

  /// Like [#open], but replaces a database that is too corrupt to open with an empty one, which
  /// the node then rebuilds from its own snapshot and log. Logs a warning, and keeps the old
  /// database in the subdirectory `corrupt`.
  ///
  /// @throws StorageException if the directory cannot be used for another reason, such as an I/O
  ///     error
  public static RocksStore openOrRebuild(RocksOptions options) {
    return open(options, ExpiryBudget.DEFAULT, true);
  }

  static RocksStore open(RocksOptions options, ExpiryBudget budget) {
    return open(options, budget, false);
  }

  private static RocksStore open(RocksOptions options, ExpiryBudget budget, boolean rebuild) {
    StateDirectory directory = StateDirectory.open(options.directory());
    try {
      Path current = directory.current();
      if (current == null) {
        return create(options, budget, directory);
      }
      try {
        return load(options, budget, directory, Database.open(current, options));
      } catch (StorageException failure) {
        if (!rebuild || !RocksErrors.hasWrongBytes(failure)) {
          throw failure;
        }
        return rebuild(options, budget, directory, current, failure);
      }
    } catch (IOException e) {
      directory.close();
      throw RocksErrors.of("opening", options.directory(), e);
    } catch (RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  private static RocksStore rebuild(
      RocksOptions options,
      ExpiryBudget budget,
      StateDirectory directory,
      Path corrupt,
      StorageException cause)
      throws IOException {
    LOG.log(
        System.Logger.Level.WARNING,
        () ->
            ("event=state-corrupt database=%s detail=\"moving it to 'corrupt' and rebuilding the"
                    + " state from the snapshot and the log; check the disk\" cause=\"%s\"")
                .formatted(corrupt, RocksErrors.withoutAdvice(cause)));
    // In this order, so that STATE names an existing database after a crash at any point, and the
    // next start does not delete the old one, which may be the only copy of the data.
    StateDirectory.markToKeep(corrupt);
    RocksStore empty = create(options, budget, directory);
    try {
      StateDirectory.keepAsCorrupt(corrupt);
    } catch (IOException e) {
      empty.close();
      throw e;
    }
    return empty;
  }

  private static RocksStore create(
      RocksOptions options, ExpiryBudget budget, StateDirectory directory) throws IOException {
    Database database = Database.open(directory.createNext(), options);
    try {
      directory.makeCurrent(database.path);
    } catch (IOException e) {
      database.release();
      throw e;
    }
    return load(options, budget, directory, database);
  }

  /// Reads everything that a node needs to start. Releases the database if that fails.
  private static RocksStore load(
      RocksOptions options, ExpiryBudget budget, StateDirectory directory, Database database) {
    try {
      byte[] rules = database.get(RecordFormat.key(AccessRules.KEY));
      if (rules != null) {
        RecordFormat.check(rules, 0, rules.length, database.path);
      }
      return new RocksStore(options, budget, directory, database);
    } catch (RuntimeException e) {
      database.release();
      throw e;
    }
  }

  /// Checks the state of a stopped node without changing it: verifies the checksums of all database
  /// files, and compares a recount of the records with the stored totals and digest. There is no
  /// digest to compare with if release 0.2.0 or earlier was the last to write.
  ///
  /// @param directory see [RocksOptions#directory]
  /// @return the applied index; 0 if the directory holds no state
  /// @throws StorageException if the state is corrupt or cannot be read
  public static long verify(Path directory) {
    return StateVerification.run(directory);
  }

  /// The index of the last applied entry. After a start, this is the index found on disk.
  @Override
  public long appliedIndex() {
    return revision();
  }

  @Override
  public long appliedTerm() {
    return current().applied.term();
  }

  @Override
  public long appliedTime() {
    return current().applied.time();
  }

  @Override
  public boolean belongsTo(MetaStore.Identity node, long incarnation) {
    AppliedPosition applied = current().applied;
    owner = new AppliedPosition.Owner(node.clusterId(), node.nodeId(), incarnation);
    return applied.revision() == 0 || applied.owner().equals(owner);
  }

  /// Starts with an empty database. The old one is deleted when its last reader is done.
  @Override
  public boolean discard() {
    writing(
        old -> {
          try {
            Path path = directory.createNext();
            replace(
                old,
                open(path),
                AppliedPosition.EMPTY,
                new LeaseTable(true),
                new History(new MemoryChangeLog()));
            return path;
          } catch (IOException e) {
            throw RocksErrors.of("creating an empty database", options.directory(), e);
          }
        });
    return true;
  }

  @Override
  public void apply(Batch batch) {
    writing(
        current -> {
          prepareHistory(current);
          BatchWriter writer = new BatchWriter(current, owner, current().applied, nextDue, leases);
          AppliedPosition applied = writer.apply(batch, budget, memory, changes, history);
          nextDue = writer.next();
          publish(new ReadSnapshot(current, applied, nextDue, leases));
          changes.published(revision());
          history.published(revision());
          if (flushHistory()) {
            // Readers can only use new gaps if their snapshot has the latest sequence number.
            publish(new ReadSnapshot(current, applied, nextDue, leases));
          }
          return batch;
        });
  }

  /// Moves the history into the database once it is durable, and sizes it for the next batch.
  private void prepareHistory(Database current) {
    History past = history.current();
    if (!history.isDurable()) {
      history.setQuota(new Capacity(0, MemoryShare.DATA.of(memory)), memory);
      return;
    }
    if (!(past.log() instanceof RocksChangeLog)) {
      history.continueWith(newChangeLog(current).copy(past));
    }
    history.setQuota(dataCapacity(), memory);
  }

  private RocksChangeLog newChangeLog(Database target) {
    return new RocksChangeLog(target, failed -> reportIfCorrupt(target, failed));
  }

  private boolean flushHistory() {
    return history.current().log() instanceof RocksChangeLog onDisk && onDisk.flush();
  }

  @Override
  public int newestVersion() {
    return LeaseTable.PERMISSIONS_VERSION;
  }

  @Override
  public void setVersion(int version) {
    history.setVersion(version);
  }

  @Override
  public void onCorruption(Consumer<Throwable> report) {
    corruption = report;
  }

  private void reportIfCorrupt(Database source, StorageException failure) {
    if (RocksErrors.isCorruption(failure)) {
      source.markCorrupt();
      // A view or read may outlive its database. That says nothing about the repaired state.
      if (!source.isReplaced()) {
        corruption.accept(failure);
      }
    }
  }

  @Override
  public long nextDeadline() {
    return current().nextDeadline;
  }

  /// The size of keys and values, compared with the configured limit. Without one, the limit is the
  /// available disk space minus a tenth of the disk's total size. If there is no memory for more
  /// leases, returns the capacity for leases instead.
  @Override
  public Capacity capacity() {
    Capacity full = fullOfLeases();
    return full != null ? full : dataCapacity();
  }

  private Capacity dataCapacity() {
    Capacity recent = quota.recent();
    return recent != null
        ? recent
        : reading(
            snapshot ->
                quota.capacity(() -> snapshot.applied.liveBytes() + history.chargedBytes()));
  }

  /// The memory for leases if it is used up; null otherwise.
  private @Nullable Capacity fullOfLeases() {
    long used = current().leasesBytes;
    long limit = MemoryShare.ROCKSDB_LEASES.of(memory);
    return used >= limit ? new Capacity(used, limit) : null;
  }

  /// While a view is open, replaced records stay on disk, so they count if the disk sets the limit.
  @Override
  public long growth(byte[] command) {
    boolean limitedByDisk = limits().maxDataBytes() == 0;
    boolean frees = !limitedByDisk || current().database.openViews.get() == 0;
    return growth.net(command, frees && !history.isCharged());
  }

  @Override
  public long bytesWritten(byte[] command) {
    return growth.written(command);
  }

  @Override
  public OptionalLong digest() {
    return OptionalLong.of(current().digest() + history.current().compactions().digest());
  }

  @Override
  public Optional<View> view() {
    ReadSnapshot snapshot = retainPublished();
    return Optional.of(
        snapshot
        .new SnapshotView(
            leases.stored(),
            history.isDurable() ? snapshot.viewOf(history.current()) : HistoryView.EMPTY,
            failed -> reportIfCorrupt(snapshot.database, failed)));
  }

  @Override
  public void restore(InputStream snapshot, long index, long time) throws IOException {
    restore(snapshot, index, 0, time);
  }

  @Override
  public void restore(InputStream snapshot, long index, long term, long time) throws IOException {
    if (!current().database.isCorrupt()) {
      refuseAfterFailure();
    }
    long applied = revision();
    if (index < applied) {
      throw new IOException(
          "a snapshot of revision "
              + index
              + " is older than the applied revision "
              + applied
              + ": restore it into an empty store");
    }
    StateInput state = new StateInput(snapshot, index, time);
    Database fresh = open(directory.createNext());
    LeaseTable freshLeases = new LeaseTable(true);
    RocksChangeLog past = newChangeLog(fresh);
    if (history.isDurable()) {
      state.loadHistoryInto(past.history(), unused -> Long.MAX_VALUE);
      past.beginLoading();
    }
    AppliedPosition loaded;
    try {
      loaded =
          fresh.load(
              state, new AppliedPosition(owner, index, term, time, 0, 0, 0), freshLeases, past);
      past.endLoading();
      past.history().collectGarbage();
    } catch (IOException | RuntimeException | Error e) {
      fresh.releaseAndDelete();
      throw e;
    }
    failure = null; // it concerned the database that is replaced now
    writing(
        old -> {
          replace(
              old,
              fresh,
              loaded,
              freshLeases,
              history.isDurable() ? past.history() : new History(new MemoryChangeLog()));
          return loaded;
        });
  }

  @Override
  public void tell(ChangeRecorder recorder) {
    changes = recorder;
  }

  @Override
  public void setMemoryBudget(MemoryBudget available) {
    memory = available;
  }

  @Override
  public MemoryBudget memoryBudget() {
    return memory;
  }

  @Override
  public Limits limits() {
    return options.limits();
  }

  @Override
  public long revision() {
    return current().applied.revision();
  }

  @Override
  public Footprint footprint() {
    return reading(
        snapshot -> {
          Database files = snapshot.database;
          return new Footprint(
              snapshot.applied.keys(),
              snapshot.applied.liveBytes(),
              files.property("rocksdb.total-sst-files-size"),
              files.property("rocksdb.size-all-mem-tables")
                  + files.property("rocksdb.estimate-table-readers-mem")
                  + files.property("rocksdb.block-cache-usage"));
        });
  }

  @Override
  public @Nullable KeyValue find(Bytes key) {
    return get(key).orElse(null);
  }

  @Override
  public Optional<KeyValue> get(Bytes key) {
    return reading(snapshot -> snapshot.find(key));
  }

  @Override
  public byte @Nullable [] value(Bytes key) {
    return stored(key).map(RecordFormat::content).orElse(null);
  }

  private Optional<byte[]> stored(Bytes key) {
    return reading(snapshot -> Optional.ofNullable(snapshot.get(key)));
  }

  @Override
  public long timeLeft(Bytes key) {
    return reading(snapshot -> snapshot.timeLeft(key, leases));
  }

  @Override
  public @Nullable Entry entry(Bytes key) {
    return stored(key).map(stored -> RecordFormat.entry(key, stored, true)).orElse(null);
  }

  @Override
  public RangeResult collect(RangeCollector collector) {
    KeyRange keys = collector.query().keys();
    return reading(
        snapshot ->
            PastVersions.collect(
                collector,
                history,
                snapshot.applied.revision(),
                snapshot.applied.time(),
                (time, visitor) -> snapshot.visit(keys, time, collector.needsValue(), visitor)));
  }

  @Override
  public List<LeaseStatus> leases() {
    return leases.list(current().applied.time());
  }

  @Override
  public int leaseCount() {
    return leases.size();
  }

  @Override
  public Optional<LeaseTable.Stored> leaseTimes(long id) {
    return leases.times(id);
  }

  @Override
  public Optional<Bytes> firstKeyOfLease(long id, Bytes from) {
    return leases.firstKey(id, from);
  }

  @Override
  public int keysOfLease(long id) {
    return leases.keysOf(id);
  }

  @Override
  public Optional<LeaseStatus> lease(long id) {
    return leases.status(id, current().applied.time());
  }

  @Override
  public void keepHistory(VersionHistory versions) {
    versions.continueWith(history.current());
    history = versions;
  }

  @Override
  public VersionHistory history() {
    return history;
  }

  @Override
  public Values getMany(List<Bytes> keys) {
    return reading(
        snapshot -> {
          List<Optional<KeyValue>> values = new ArrayList<>(keys.size());
          long bytes = 0;
          for (Bytes key : keys) {
            Optional<KeyValue> found = snapshot.find(key);
            values.add(found);
            if (found.isPresent()) {
              bytes += key.length() + found.get().value().length();
              limits().checkResponse(bytes, keys.size());
            }
          }
          return new Values(snapshot.applied.revision(), values);
        });
  }

  @Override
  public Page scan(Scan scan) {
    PageBuilder page = new PageBuilder(scan, limits());
    return reading(snapshot -> snapshot.scan(page));
  }

  @Override
  public void defragment() {
    Database files = current().database;
    try {
      if (!compaction.run(files)) {
        throw closed();
      }
    } catch (StorageException failed) {
      reportIfCorrupt(files, failed);
      throw failed;
    }
  }

  @Override
  public long stateHash() {
    return reading(ReadSnapshot::stateHash);
  }

  /// Makes everything durable, and unlocks the directory. Views and reads that are in flight
  /// finish, but no new ones may begin.
  @Override
  public void close() {
    Database last = database;
    ReadSnapshot snapshot = published;
    if (last == null || snapshot == null) {
      return;
    }
    database = null;
    published = null;
    compaction.close();
    try {
      if (failure == null) {
        last.flush();
      }
    } finally {
      snapshot.release();
      try {
        last.release();
      } finally {
        directory.close();
      }
    }
  }

  @Override
  public String toString() {
    return "the store in " + options.directory();
  }

  private Database open(Path path) throws IOException {
    try {
      return Database.open(path, options);
    } catch (RuntimeException e) {
      PortableFiles.deleteTree(path);
      throw e;
    }
  }

  /// Replaces the current database by another one.
  private void replace(
      Database old, Database fresh, AppliedPosition applied, LeaseTable freshLeases, History past) {
    try {
      directory.makeCurrent(fresh.path);
    } catch (IOException e) {
      // It is now unknown which of the two the next start would find.
      fresh.release();
      throw RocksErrors.of("switching to another database", fresh.path, e);
    }
    database = fresh;
    nextDue = DeadlineIndex.first(fresh, Due.FIRST);
    leases = freshLeases;
    leases.continueAfter(applied.term());
    history.replace(past, applied.revision(), applied.time());
    publish(new ReadSnapshot(fresh, applied, nextDue, leases));
    changes.replaced(applied.revision());
    old.releaseAndDelete();
  }

  private <T> T writing(Function<Database, T> change) {
    refuseAfterFailure();
    Database current = database;
    if (current == null) {
      throw closed();
    }
    try {
      return change.apply(current);
    } catch (RuntimeException e) {
      failure = e;
      if (e instanceof StorageException failed) {
        reportIfCorrupt(current, failed);
      }
      throw e;
    }
  }

  private void refuseAfterFailure() {
    if (failure != null) {
      throw failure;
    }
  }

  private void publish(ReadSnapshot snapshot) {
    ReadSnapshot before = published;
    published = snapshot;
    if (before != null) {
      before.release();
    }
  }

  private <T> T reading(Function<ReadSnapshot, T> read) {
    ReadSnapshot snapshot = retainPublished();
    try {
      return read.apply(snapshot);
    } catch (StorageException unreadable) {
      reportIfCorrupt(snapshot.database, unreadable);
      throw unreadable;
    } finally {
      snapshot.release();
    }
  }

  /// The published snapshot, held for the caller.
  private ReadSnapshot retainPublished() {
    for (; ; ) {
      ReadSnapshot snapshot = current();
      if (snapshot.tryRetain()) {
        return snapshot;
      }
    }
  }

  private ReadSnapshot current() {
    ReadSnapshot snapshot = published;
    if (snapshot == null) {
      throw closed();
    }
    return snapshot;
  }

  private IllegalStateException closed() {
    return new IllegalStateException(this + " is closed");
  }

  private final class RecordSizes implements Growth.Records {

    @Override
    public Growth.@Nullable Existing find(Bytes key) {
      try {
        return reading(snapshot -> snapshot.existing(key)).orElse(null);
      } catch (StorageException unreadable) {
        // The event loop may be asking, and must survive. Any corruption has been reported.
        return null;
      }
    }

    @Override
    public long bytes(int keyLength, int valueLength, boolean hasDeadline) {
      long header = hasDeadline ? RecordFormat.LONGEST_HEADER : RecordFormat.HEADER_BYTES;
      return header + keyLength + valueLength;
    }

    @Override
    public int indexBytes() {
      return 0;
    }

    @Override
    public LeaseTable leases() {
      return leases;
    }

    @Override
    public boolean isLimitedByLeases() {
      return fullOfLeases() != null;
    }
  }
}
