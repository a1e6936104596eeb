package dengine.embedded.request;

import dengine.api.ClusterUnavailableException;
import dengine.api.PermissionDeniedException;
import dengine.api.RateLimitedException;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.Clock;
import dengine.engine.spi.MemoryBudget;
import dengine.grpc.call.ResultSize;
import dengine.kv.KeyValueStore;
import dengine.kv.range.ReadBudget;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the reads that would stall the event loop or a network thread, a few at a time, because all
/// at once they would fill the heap. Small range reads, large range reads, point reads that wait
/// for the disk and point reads of large values each have their own lane, so the small range reads
/// of locks never wait behind large reads.
///
/// The cost of a read is not known in advance. It starts as if it were cheap, and is abandoned and
/// moved to a slower lane if it is not. Thread-safe.
public final class ReadQueues {

  /// The most large range reads that wait, and the most point reads that wait for the disk.
  public static final int MAX_WAITING = 4096;

  /// The most point reads that wait for the disk at the same time. The lanes of a store on disk
  /// share 16 threads with the task that applies entries, so together they must use fewer.
  public static final int MAX_POINT_READS = 4;

  private static final int MAX_SMALL_ON_DISK = 6;

  /// A range within this [ReadBudget] is read in about the time that its call takes anyway.
  static final int SMALL_RANGE_BYTES = 128 << 10;

  /// The budget of a read with a limit: a page of a list, or a lock with thousands of waiters.
  static final int SMALL_PAGE_BYTES = 1 << 20;

  /// Copying a larger value takes longer than handing its read to another thread.
  public static final int SMALL_VALUE_BYTES = 32 << 10;

  /// After a large value, point reads are queued until this many in a row have been small.
  static final int SMALL_VALUES_IN_A_ROW = 64;

  private static final int MAX_LARGE_AT_ONCE = 4;
  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  private final Clock clock;
  private final ReadLane small;
  private final ReadLane large;
  private final ReadLane disk;
  private final ReadLane values;
  private final LargeQueries largeQueries = new LargeQueries();
  private final AtomicInteger smallValuesAwaited = new AtomicInteger();

  ReadQueues(Executor threads, Clock clock, int smallAtOnce, int largeAtOnce) {
    this.clock = clock;
    // The memory limit for requests bounds this queue.
    this.small = new ReadLane(threads, smallAtOnce, Integer.MAX_VALUE);
    this.large = new ReadLane(threads, largeAtOnce, MAX_WAITING);
    this.disk = new ReadLane(threads, MAX_POINT_READS, MAX_WAITING);
    // These reads were all waiting for the event loop anyway, so the queue adds no limit.
    this.values = new ReadLane(threads, 1, Integer.MAX_VALUE);
  }

  /// Uses as many threads as the machine's CPUs and the memory budget allow.
  ///
  /// @param waitsForDisk whether a read may wait, and so leave its CPU to another
  public static ReadQueues of(
      Executor threads, Clock clock, MemoryBudget memory, boolean waitsForDisk) {
    int cores = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    long large = MemoryShare.LARGE_RANGE_READS.of(memory);
    return new ReadQueues(
        threads,
        clock,
        waitsForDisk ? Math.clamp(cores, MAX_LARGE_AT_ONCE, MAX_SMALL_ON_DISK) : cores,
        Math.clamp(Math.min(cores, large), 1, MAX_LARGE_AT_ONCE));
  }

  LargeQueries largeQueries() {
    return largeQueries;
  }

  /// Wraps the lookup of a single key, so that the size of its result decides where later ones run.
  <T> Supplier<T> measured(Supplier<T> lookup) {
    return () -> {
      try {
        T found = lookup.get();
        record(ResultSize.of(found) > SMALL_VALUE_BYTES);
        return found;
      } catch (PermissionDeniedException | RateLimitedException rejected) {
        record(true); // both are thrown after the value has been copied
        throw rejected;
      }
    };
  }

  private void record(boolean isLarge) {
    if (isLarge) {
      smallValuesAwaited.set(SMALL_VALUES_IN_A_ROW);
    } else if (expectsLargeValues()) {
      smallValuesAwaited.updateAndGet(awaited -> Math.max(0, awaited - 1));
    }
  }

  /// Whether a recent point read had a large result. One turn of the event loop may confirm
  /// thousands of reads, and it would miss heartbeats if it copied that many large values.
  boolean expectsLargeValues() {
    return smallValuesAwaited.get() > 0;
  }

  /// Runs a point read that needs no disk: on the calling thread, unless [#expectsLargeValues].
  void runPoint(Runnable read) {
    if (!expectsLargeValues() || !values.offer(read)) {
      read.run();
    }
  }

  /// Schedules a read of a single key. It runs like [#runPoint], unless it needs the disk.
  ///
  /// @param callerMayCopy whether the calling thread may also copy large values
  ReadScheduler point(KeyValueStore store, Duration timeout, boolean callerMayCopy) {
    long deadline = deadline(timeout);
    // A read that has to wait for the leader is submitted again, by the event loop.
    Thread mayCopy = callerMayCopy ? Thread.currentThread() : null;
    return new ReadScheduler() {
      @Override
      public <T> CompletableFuture<T> submit(Supplier<T> lookup) {
        Read<T> read = new Read<>(lookup, clock, deadline);
        if (!expectsLargeValues() || Thread.currentThread().equals(mayCopy)) {
          read.attempt(() -> store.withoutWaiting(lookup), () -> read.moveTo(disk, "disk reads"));
        } else {
          Attempt<T> cached = () -> store.withoutWaiting(read::unlessLate);
          read.enqueue(
              values,
              "point reads",
              () -> read.attempt(cached, () -> read.moveTo(disk, "disk reads")));
        }
        return read.result;
      }
    };
  }

  /// Schedules a read of many keys. It runs in the small lane, unless it exceeds its budget.
  ReadScheduler range(long budgetBytes, Duration timeout) {
    long deadline = deadline(timeout);
    return new ReadScheduler() {
      @Override
      public <T> CompletableFuture<T> submit(Supplier<T> lookup) {
        Read<T> read = new Read<>(lookup, clock, deadline);
        Attempt<T> limited = () -> ReadBudget.within(budgetBytes, read::unlessLate);
        read.enqueue(
            small,
            "range reads",
            () -> read.attempt(limited, () -> read.moveTo(large, "range reads")));
        return read.result;
      }
    };
  }

  /// Schedules a read that is known to be large.
  ReadScheduler large(Duration timeout) {
    return inLane(large, "range reads", clock, timeout);
  }

  /// Schedules a read in one lane.
  ///
  /// @param kind names the lane's reads in an error
  static ReadScheduler inLane(ReadLane lane, String kind, Clock clock, Duration timeout) {
    long deadline = clock.nanoTime() + timeout.toNanos();
    return new ReadScheduler() {
      @Override
      public <T> CompletableFuture<T> submit(Supplier<T> lookup) {
        Read<T> read = new Read<>(lookup, clock, deadline);
        read.moveTo(lane, kind);
        return read.result;
      }
    };
  }

  private long deadline(Duration timeout) {
    return clock.nanoTime() + timeout.toNanos();
  }

  private interface Attempt<T> {
    /// Returns null if the lookup was abandoned.
    @Nullable T run();
  }

  /// A lookup on its way through the lanes.
  private static final class Read<T> {
    private final Clock clock;

    private final Supplier<T> lookup;
    private final long deadline;
    private final CompletableFuture<T> result = new CompletableFuture<>();

    Read(Supplier<T> lookup, Clock clock, long deadline) {
      this.clock = clock;
      this.lookup = lookup;
      this.deadline = deadline;
    }

    void attempt(Attempt<T> attempt, Runnable ifAbandoned) {
      try {
        T value = attempt.run();
        if (value == null) {
          ifAbandoned.run();
        } else {
          result.complete(value);
        }
      } catch (RuntimeException | Error failure) {
        result.completeExceptionally(failure);
      }
    }

    void moveTo(ReadLane lane, String kind) {
      enqueue(lane, kind, this::finish);
    }

    void enqueue(ReadLane lane, String kind, Runnable task) {
      if (!lane.offer(task)) {
        result.completeExceptionally(
            new RateLimitedException(
                lane.maxWaiting()
                    + " "
                    + kind
                    + " are already queued on this node; send fewer at a time",
                RETRY_AFTER));
      }
    }

    private void finish() {
      try {
        result.complete(unlessLate());
      } catch (RuntimeException | Error failure) {
        result.completeExceptionally(failure);
      }
    }

    T unlessLate() {
      if (clock.nanoTime() - deadline > 0) {
        throw new ClusterUnavailableException(
            "the deadline passed while this read was queued behind other reads");
      }
      return lookup.get();
    }
  }
}
