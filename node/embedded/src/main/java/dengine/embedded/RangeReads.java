package dengine.embedded;

import dengine.api.ClusterUnavailableException;
import dengine.api.InvalidRequestException;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.RateLimitedException;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.Clock;
import dengine.engine.spi.MemoryBudget;
import dengine.kv.KeyValueStore;
import dengine.kv.RangeCollector;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Runs range reads for network clients, a few at a time. On the network's own thread they would
/// hold up heartbeats, and all at once they would fill the heap. Large reads have a queue of their
/// own, so that small ones, such as those of locks, never wait behind them.
///
/// Thread-safe.
final class RangeReads {

  /// Most large reads that wait.
  static final int MAX_WAITING = 4096;

  private static final int MAX_LARGE_AT_ONCE = 4;
  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  private final Clock clock;
  private final Lane small;
  private final Lane large;

  /// Held by the one query that may exceed the usual share of memory.
  private final Object oversized = new Object();

  RangeReads(Executor threads, Clock clock, int smallAtOnce, int largeAtOnce) {
    this.clock = clock;
    this.small = new Lane(threads, smallAtOnce);
    this.large = new Lane(threads, largeAtOnce);
  }

  /// Uses as many threads as the machine's CPUs and the memory budget allow.
  ///
  /// @param waitsForDisk whether a read may wait, and so leave its processor to another
  static RangeReads of(Executor threads, Clock clock, MemoryBudget memory, boolean waitsForDisk) {
    int processors = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    long large = MemoryShare.LARGE_RANGE_READS.of(memory);
    return new RangeReads(
        threads,
        clock,
        waitsForDisk ? Math.max(processors, MAX_LARGE_AT_ONCE) : processors,
        Math.clamp(Math.min(processors, large), 1, MAX_LARGE_AT_ONCE));
  }

  /// Runs a query, and runs it again with more memory if the usual limits reject or truncate it.
  RangeResult queryLarge(KeyValueStore store, RangeQuery query) {
    try {
      RangeResult found = store.query(query);
      if (!found.more() || found.entries().size() == query.limit()) {
        return found;
      }
    } catch (InvalidRequestException rejected) {
      if (query.revision() > store.revision()) {
        throw rejected; // not because of its size
      }
    }
    synchronized (oversized) {
      return store.collect(RangeCollector.ofLargeResponse(query, store.memoryBudget()));
    }
  }

  /// A lookup, and the executor for it. It fails without looking if its turn comes too late.
  final class Read<T> implements Supplier<T>, Executor {

    private final Supplier<T> lookup;
    private final BooleanSupplier isSmall;
    private final long deadline;
    private volatile boolean refused;

    /// @param isSmall finds out quickly; must not throw
    Read(Supplier<T> lookup, BooleanSupplier isSmall, Duration timeout) {
      this.lookup = lookup;
      this.isSmall = isSmall;
      this.deadline = clock.nanoTime() + timeout.toNanos();
    }

    @Override
    public void execute(Runnable task) {
      small.add(() -> sort(task));
    }

    private void sort(Runnable task) {
      if (isLate() || isSmall.getAsBoolean()) {
        task.run();
      } else if (large.waiting() < MAX_WAITING) {
        large.add(task);
      } else {
        refused = true;
        task.run();
      }
    }

    private boolean isLate() {
      return clock.nanoTime() - deadline > 0;
    }

    @Override
    public T get() {
      if (refused) {
        throw new RateLimitedException(
            MAX_WAITING + " range reads are already queued on this node; send fewer at a time",
            RETRY_AFTER);
      }
      if (isLate()) {
        throw new ClusterUnavailableException(
            "the deadline passed while this read was queued behind other range reads");
      }
      return lookup.get();
    }
  }

  /// Runs tasks in their order, a bounded number at a time. The lock guards queue and count.
  private static final class Lane {

    private final Executor threads;
    private final int mostRunning;
    private final Queue<Runnable> queue = new ArrayDeque<>();
    private int running;

    Lane(Executor threads, int mostRunning) {
      this.threads = threads;
      this.mostRunning = mostRunning;
    }

    synchronized int waiting() {
      return queue.size();
    }

    void add(Runnable task) {
      synchronized (this) {
        if (running == mostRunning) {
          queue.add(task);
          return;
        }
        running++;
      }
      start(task);
    }

    /// Each task is handed over anew: the node's other work gets its turn in between.
    private void start(Runnable task) {
      threads.execute(
          () -> {
            try {
              task.run();
            } finally {
              startNext();
            }
          });
    }

    private void startNext() {
      Runnable next;
      synchronized (this) {
        next = queue.poll();
        if (next == null) {
          running--;
          return;
        }
      }
      start(next);
    }
  }
}
