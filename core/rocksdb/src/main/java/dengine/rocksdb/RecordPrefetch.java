package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.api.Operation;
import dengine.engine.spi.Execution;
import dengine.engine.spi.StateMachine.Batch;
import dengine.engine.spi.StorageException;
import dengine.kv.command.Action;
import dengine.kv.command.ParsedBatch;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Lets other threads read the records that a batch will replace, while those come from the disk.
/// The writer needs each old record, and would otherwise wait for them one at a time. It takes
/// over what they have read, which is current because a batch is written only after it has run.
final class RecordPrefetch {
  private static final int THREADS = 4;
  private static final int MIN_ENTRIES = 8;

  /// A read from the page cache takes about a quarter of this, and one from an SSD takes longer.
  private static final long SLOW_NANOS = TimeUnit.MICROSECONDS.toNanos(80);

  /// Beyond this size of a batch's old records, the writer reads the rest by itself.
  static final int MAX_KEPT_BYTES = 16 << 20;

  /// Waking the threads pays if an eighth of this many reads were slow.
  static final int SAMPLE_READS = 512;

  private final Function<Bytes, byte @Nullable []> stored;
  private final LongSupplier nanoTime;
  private final AtomicInteger reads = new AtomicInteger();
  private final AtomicInteger slowReads = new AtomicInteger();

  // Owned by the writer.
  private boolean isDiskBound;
  private @Nullable OldRecords current;

  /// Reads each record of one batch once, in the thread that first asks for it.
  private final class OldRecords {
    final Queue<Bytes> keys;
    final Map<Bytes, Optional<byte[]>> records;
    final AtomicLong bytes = new AtomicLong();

    OldRecords(Queue<Bytes> keys) {
      this.keys = keys;
      // Keys in the same bin wait for each other's reads.
      this.records = new ConcurrentHashMap<>(8 * keys.size());
    }

    boolean isFull() {
      return bytes.get() >= MAX_KEPT_BYTES;
    }

    byte @Nullable [] get(Bytes key) {
      return records.computeIfAbsent(key, this::keep).orElse(null);
    }

    private Optional<byte[]> keep(Bytes key) {
      byte[] record = timedRead(key);
      bytes.addAndGet(record == null ? 0 : record.length);
      return Optional.ofNullable(record);
    }
  }

  RecordPrefetch(Function<Bytes, byte @Nullable []> stored, LongSupplier nanoTime) {
    this.stored = stored;
    this.nanoTime = nanoTime;
  }

  /// The newest record of a key, for the writer; null if there is none.
  byte @Nullable [] read(Bytes key) {
    return current == null || current.isFull() ? timedRead(key) : current.get(key);
  }

  private byte @Nullable [] timedRead(Bytes key) {
    long start = nanoTime.getAsLong();
    byte[] record = stored.apply(key);
    reads.incrementAndGet();
    if (nanoTime.getAsLong() - start >= SLOW_NANOS) {
      slowReads.incrementAndGet();
    }
    return record;
  }

  /// Runs the writer's work on a batch. No other thread uses the database after this has returned.
  void during(Batch batch, Runnable work) {
    if (reads.get() >= SAMPLE_READS) {
      isDiskBound = 8L * slowReads.getAndSet(0) >= reads.getAndSet(0);
    }
    if (!isDiskBound || batch.size() < MIN_ENTRIES) {
      work.run();
      return;
    }
    OldRecords old = new OldRecords(keysOf(batch));
    current = old;
    // The writer waits for the readers that are at work, but not for a busy pool to start the rest.
    Semaphore permits = new Semaphore(THREADS);
    try {
      for (int i = 0; i < THREADS; i++) {
        Execution.THREADS.executeBlocking(() -> readAll(old, permits));
      }
      work.run();
    } finally {
      current = null;
      old.keys.clear();
      permits.acquireUninterruptibly(THREADS);
    }
  }

  boolean isDiskBound() {
    return isDiskBound;
  }

  private static Queue<Bytes> keysOf(Batch batch) {
    Queue<Bytes> keys = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < batch.size(); i++) {
      Action action = batch.isCommand(i) ? ParsedBatch.commandOf(batch, i).action() : null;
      if (action instanceof Action.WriteKey one) {
        keys.add(one.write().key());
      } else if (action instanceof Action.Commit commit) {
        for (Operation operation : commit.transaction().operations()) {
          if (operation instanceof Operation.Put put) {
            keys.add(put.key());
          }
        }
      }
    }
    return keys;
  }

  private static void readAll(OldRecords old, Semaphore permits) {
    if (!permits.tryAcquire()) {
      return;
    }
    try {
      for (Bytes key = old.keys.poll(); key != null && !old.isFull(); key = old.keys.poll()) {
        var unused = old.get(key);
      }
    } catch (StorageException unreadable) {
      old.keys.clear(); // the writer's own read reports it
    } finally {
      permits.release();
    }
  }
}
