package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.engine.file.PortableFiles;
import dengine.engine.spi.StorageException;
import dengine.kv.StateInput;
import dengine.kv.encoding.RecordSum;
import dengine.kv.encoding.StoredDeadline;
import dengine.kv.lease.LeaseTable;
import dengine.rocksdb.DeadlineIndex.Due;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// An open RocksDB database. Reference-counted: the last holder to release it closes it, and
/// disposes of its files if another database has taken its place.
///
/// Written by one thread, read by any number of threads.
final class Database {

  private static final Logger LOGGER = System.getLogger(Database.class.getName());
  private static final int OPEN_FILES = 512;

  /// Bytes of a snapshot that are written at a time.
  private static final int LOAD_BATCH_BYTES = 1 << 20;

  private static final long LOG_BYTES = 1 << 20;
  private static final int FILTER_BITS = 10;

  /// With so many files that are not yet merged, or so many bytes, writes wait.
  private static final int MAX_NEW_FILES = 36;

  private static final long MAX_COMPACTION_BYTES = 256L << 30;

  /// Wait between two attempts to write while RocksDB is behind.
  private static final long STALL_NANOS = 1_000_000;

  final Path path;
  final RocksDB db;
  final GapFinder gaps = new GapFinder(this);
  final AtomicInteger openViews = new AtomicInteger();
  private final Options options;
  private final Cache cache;
  private final BloomFilter filter;
  private final WriteOptions writing;
  private final AtomicInteger holders = new AtomicInteger(1);
  private volatile boolean replaced;
  private volatile boolean corrupt;

  private Database(Path path, RocksOptions wanted, boolean readOnly) throws RocksDBException {
    this.path = path;
    // Few shards, because the index of a file must fit into one. Indexes and filters are evicted
    // last.
    cache =
        new LRUCache(
            wanted.blockCacheBytes(), wanted.blockCacheBytes() < 8 << 20 ? 0 : 4, false, 0.5);
    filter = new BloomFilter(FILTER_BITS);
    options = options(wanted);
    // RocksDB needs no log of its own: what a crash loses here, the engine applies again.
    // It must never wait inside a write either: one that waits there for a file is not woken
    // when the disk is full.
    writing = new WriteOptions().setDisableWAL(true).setNoSlowdown(true);
    try {
      db =
          readOnly
              ? RocksDB.openReadOnly(options, path.toString())
              : RocksDB.open(options, path.toString());
    } catch (RocksDBException | RuntimeException e) {
      closeOptions();
      throw e;
    }
  }

  /// Opens a database, or creates one. The caller holds it.
  static Database open(Path path, RocksOptions options) {
    return open(path, options, false);
  }

  /// Opens an existing database without changing any of its files. The caller holds it.
  static Database openReadOnly(Path path) {
    return open(path, RocksOptions.of(path), true);
  }

  private static Database open(Path path, RocksOptions options, boolean readOnly) {
    try {
      RocksDB.loadLibrary();
      return new Database(path, options, readOnly);
    } catch (RocksDBException e) {
      throw RocksErrors.of("opening the database", path, e);
    } catch (UnsatisfiedLinkError | RuntimeException e) {
      throw new StorageException.IoFailure(
          "loading RocksDB's native library",
          Path.of(System.getProperty("java.io.tmpdir", "")),
          new IOException(
              e.getMessage()
                  + "; the library is loaded from that directory: if it is mounted "
                  + "noexec, set -Djava.io.tmpdir to another directory",
              e));
    }
  }

  private Options options(RocksOptions wanted) {
    BlockBasedTableConfig table =
        new BlockBasedTableConfig()
            .setBlockCache(cache)
            .setFilterPolicy(filter)
            // Otherwise they would take memory outside of the cache, without a bound.
            .setCacheIndexAndFilterBlocks(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    return new Options()
        .setCreateIfMissing(true)
        .setWriteBufferSize(wanted.writeBufferBytes())
        .setMaxWriteBufferNumber(RocksOptions.WRITE_BUFFERS)
        // Every put first reads its key, which is usually not in a write buffer.
        .setMemtableWholeKeyFiltering(true)
        .setMemtablePrefixBloomSizeRatio(0.02)
        .setTableFormatConfig(table)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setMaxOpenFiles(OPEN_FILES)
        .setBytesPerSync(1 << 20)
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setMaxLogFileSize(LOG_BYTES)
        .setKeepLogFileNum(2)
        // Where RocksDB would first slow writes down, ours would wait for ever: each attempt adds
        // to the delay. So there is only the point at which writes stop.
        .setLevel0SlowdownWritesTrigger(MAX_NEW_FILES)
        .setLevel0StopWritesTrigger(MAX_NEW_FILES)
        .setSoftPendingCompactionBytesLimit(MAX_COMPACTION_BYTES)
        .setHardPendingCompactionBytesLimit(MAX_COMPACTION_BYTES)
        // After a failed flush RocksDB would try again in the background, and block writes until
        // that succeeds, possibly for ever.
        .setMaxBgErrorResumeCount(0)
        // The store flushes where it needs to: a database about to be deleted need not be complete.
        .setAvoidFlushDuringShutdown(true);
  }

  /// Adds a holder. The caller must hold the database already.
  void retain() {
    holders.incrementAndGet();
  }

  /// Adds a holder, unless the database is closed.
  boolean tryRetain() {
    return holders.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
  }

  void release() {
    if (holders.decrementAndGet() == 0) {
      close();
    }
  }

  /// Releases a database that another one has replaced: the last holder deletes its files or, if
  /// it is corrupt, moves them aside.
  void releaseAndDelete() {
    replaced = true;
    release();
  }

  boolean isReplaced() {
    return replaced;
  }

  void markCorrupt() {
    corrupt = true;
  }

  boolean isCorrupt() {
    return corrupt;
  }

  /// Fills an empty database with the records of a snapshot, durably.
  ///
  /// @param origin owner, revision, term and time of the state; the totals are computed here
  /// @param leases gets those of the snapshot
  /// @param history gets that of the snapshot, if `state` loads it
  /// @return what is stored now
  AppliedPosition load(
      StateInput state, AppliedPosition origin, LeaseTable leases, RocksChangeLog history)
      throws IOException {
    long keys = 0;
    long liveBytes = 0;
    RecordSum sum = new RecordSum(0);
    try (WriteBatch batch = new WriteBatch()) {
      for (LeaseTable.Stored lease : state.leases()) {
        leases.load(lease);
        LeaseRecords.write(batch, lease, lease.id());
      }
      while (state.next()) {
        liveBytes += put(batch, state, leases, sum);
        keys++;
        if (batch.getDataSize() >= LOAD_BATCH_BYTES) {
          write(batch);
          batch.clear();
        }
      }
      AppliedPosition loaded =
          new AppliedPosition(
              origin.owner(),
              origin.revision(),
              origin.term(),
              origin.time(),
              keys,
              liveBytes,
              sum.value());
      history.addTo(batch);
      loaded.write(batch, leases.size() > 0, history.isStored());
      write(batch);
      flush();
      return loaded;
    } catch (RocksDBException e) {
      throw RocksErrors.of("building a write batch from a snapshot", path, e);
    }
  }

  /// @return bytes of the key and the stored value
  private static int put(WriteBatch batch, StateInput state, LeaseTable leases, RecordSum sum)
      throws RocksDBException {
    int keyLength = state.keyLength();
    byte[] value =
        RecordFormat.value(
            state.content(),
            keyLength,
            state.valueLength(),
            state.create(),
            state.mod(),
            state.version(),
            state.deadline());
    batch.put(RecordFormat.key(state.content(), keyLength), value);
    sum.add(
        state.content(),
        0,
        keyLength,
        state.valueLength(),
        state.create(),
        state.mod(),
        state.version(),
        state.deadline());
    if (StoredDeadline.isLease(state.deadline())) {
      Bytes key = Bytes.wrap(Arrays.copyOf(state.content(), keyLength));
      leases.written(0, state.deadline(), key);
      LeaseRecords.attach(batch, StoredDeadline.lease(state.deadline()), key);
    } else if (StoredDeadline.isTime(state.deadline())) {
      batch.put(
          DeadlineIndex.key(new Due(state.deadline(), state.mod())),
          Arrays.copyOf(state.content(), keyLength));
    }
    return keyLength + value.length;
  }

  byte @Nullable [] get(byte[] key) {
    try {
      return db.get(key);
    } catch (RocksDBException e) {
      throw RocksErrors.of("reading", path, e);
    }
  }

  /// Writes a batch, all of it or nothing. Waits while earlier batches are written to files; each
  /// attempt finds out whether that has failed.
  void write(WriteBatch batch) {
    while (true) {
      try {
        db.write(writing, batch);
        return;
      } catch (RocksDBException e) {
        if (!RocksErrors.mustWait(e)) {
          throw RocksErrors.of("writing", path, e);
        }
        LockSupport.parkNanos(this, STALL_NANOS);
      }
    }
  }

  /// Makes everything that was written durable.
  void flush() {
    try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
      db.flush(waiting);
    } catch (RocksDBException e) {
      throw RocksErrors.of("writing files", path, e);
    }
  }

  /// Reads every block of every file and verifies its checksum.
  void verifyChecksums() {
    try {
      db.verifyChecksum();
    } catch (RocksDBException e) {
      throw RocksErrors.of("verifying checksums", path, e);
    }
  }

  /// Reads a numeric property of RocksDB.
  long property(String name) {
    try {
      return db.getLongProperty(name);
    } catch (RocksDBException e) {
      throw RocksErrors.of("reading " + name, path, e);
    }
  }

  /// Throws the error that ended an iteration, if it was not the end of the records.
  void check(RocksIterator iterator) {
    try {
      iterator.status();
    } catch (RocksDBException e) {
      throw RocksErrors.of("reading", path, e);
    }
  }

  private void close() {
    try {
      db.closeE();
    } catch (RocksDBException e) {
      LOGGER.log(Level.WARNING, "event=close_failed database=" + path, e);
    } finally {
      closeOptions();
    }
    if (replaced) {
      try {
        if (corrupt) {
          StateDirectory.keepAsCorrupt(path);
        } else {
          PortableFiles.deleteTree(path);
        }
      } catch (IOException e) {
        // The next start tries again.
        LOGGER.log(Level.WARNING, "event=delete_failed database=" + path, e);
      }
    }
  }

  private void closeOptions() {
    options.close();
    filter.close();
    cache.close();
    if (writing != null) {
      writing.close();
    }
  }
}
