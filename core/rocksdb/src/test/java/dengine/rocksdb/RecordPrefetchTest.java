package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.engine.spi.StorageException;
import dengine.kv.TestBatch;
import dengine.kv.command.Command;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

@NullMarked
final class RecordPrefetchTest {
  private static final long DISK_NANOS = 200_000;
  private static final long CACHE_NANOS = 20_000;
  private static final List<Bytes> KEYS =
      IntStream.range(0, 50).mapToObj(i -> Bytes.of("key" + i)).toList();

  private final AtomicLong time = new AtomicLong();
  private final RecordPrefetch prefetch = new RecordPrefetch(this::stored, time::get);
  private volatile Consumer<Bytes> onRead = key -> {};
  private volatile byte @Nullable [] record;

  @Test
  void whileReadsWaitForTheDiskOtherThreadsReadTheKeysOfABatch() {
    sample(DISK_NANOS, 4);
    Set<Bytes> read = ConcurrentHashMap.newKeySet();
    var all = new CompletableFuture<Boolean>();
    onRead =
        key -> {
          if (read.add(key) && read.size() == KEYS.size()) {
            all.complete(true);
          }
        };

    prefetch.during(puts(), () -> assertThat(all).succeedsWithin(1, TimeUnit.MINUTES));

    assertThat(read).containsExactlyInAnyOrderElementsOf(KEYS);
  }

  @Test
  void eachRecordIsReadOnceForABatchAndAgainForTheNext() {
    sample(DISK_NANOS, 1);
    AtomicInteger reads = new AtomicInteger();
    onRead = key -> reads.incrementAndGet();

    for (byte version = 1; version <= 3; version++) {
      record = new byte[] {version};
      prefetch.during(puts(), () -> KEYS.forEach(this::assertIsCurrent));

      assertThat(reads.getAndSet(0)).isEqualTo(KEYS.size());
    }
    record = null;
    assertIsCurrent(KEYS.getFirst());
  }

  @Test
  void largeRecordsAreNotAllKept() {
    sample(DISK_NANOS, 1);
    record = new byte[RecordPrefetch.MAX_KEPT_BYTES];
    AtomicInteger reads = new AtomicInteger();
    Thread writer = Thread.currentThread();
    onRead = key -> reads.addAndGet(Thread.currentThread().equals(writer) ? 1 : 0);

    prefetch.during(puts(), () -> KEYS.forEach(this::assertIsCurrent));

    assertThat(reads).hasValueGreaterThanOrEqualTo(KEYS.size() - 1);
  }

  private void assertIsCurrent(Bytes key) {
    assertThat(prefetch.read(key)).isSameAs(record);
  }

  @Test
  void itStopsWhenFewReadsAreSlow() {
    sample(DISK_NANOS, 1);
    prefetch.during(new TestBatch(1), () -> {});
    assertThat(prefetch.isDiskBound()).isTrue();

    sample(DISK_NANOS, 16);
    prefetch.during(new TestBatch(1), () -> {});

    assertThat(prefetch.isDiskBound()).isFalse();
  }

  @Test
  @SuppressWarnings("ThreadPriorityCheck") // the loop waits for another thread
  void noReadOutlastsTheBatchOrFailsIt() {
    sample(DISK_NANOS, 1);
    var started = new CompletableFuture<Boolean>();
    var ending = new CompletableFuture<Boolean>();
    var atReturn = new CompletableFuture<Integer>();
    Thread writer = Thread.currentThread();
    AtomicInteger running = new AtomicInteger();
    onRead =
        key -> {
          running.incrementAndGet();
          started.complete(true);
          ending.join();
          // The work has ended, so the writer either waits for this read or returns without it.
          while (writer.getState() != Thread.State.WAITING && !atReturn.isDone()) {
            Thread.yield();
          }
          running.decrementAndGet();
          throw new StorageException.Corrupt(Path.of("state"), 0, "a bad block", "restore it");
        };

    prefetch.during(puts(), () -> ending.complete(started.join()));
    atReturn.complete(running.get());

    assertThat(atReturn).isCompletedWithValue(0);
  }

  /// Makes enough reads for a decision, of which one in `period` takes that long.
  private void sample(long nanos, int period) {
    for (int i = 0; i < RecordPrefetch.SAMPLE_READS; i++) {
      long duration = i % period == 0 ? nanos : CACHE_NANOS;
      onRead = key -> time.addAndGet(duration);
      var unused = prefetch.read(KEYS.getFirst());
    }
  }

  private byte @Nullable [] stored(Bytes key) {
    onRead.accept(key);
    return record;
  }

  private static TestBatch puts() {
    TestBatch batch = new TestBatch(1);
    KEYS.forEach(key -> batch.add(new Command.Put(key, key).encode()));
    return batch;
  }
}
