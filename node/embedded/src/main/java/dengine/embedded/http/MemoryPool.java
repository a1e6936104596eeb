package dengine.embedded.http;

import dengine.api.lock.BargingLock;
import dengine.api.lock.Waiters;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Accounts for one use of memory. A claim of any size is granted while the pool is below its
/// limit, so that small claims cannot starve a large one. Thread-safe.
public final class MemoryPool {

  /// Outlasts the pause before a rejected caller's retry.
  private static final long SHORTAGE_NANOS = TimeUnit.SECONDS.toNanos(2);

  final long limit;
  private final long exemptBytes;
  private final LongSupplier nanoTime;

  /// Guards the sizes of the pool and its claims, which the threads of all requests change.
  private final BargingLock lock = new BargingLock();

  /// Only the virtual threads of requests wait.
  private final Waiters waiters = new Waiters();

  private final AtomicLong used = new AtomicLong();
  private volatile long shortUntil;

  /// @param exemptBytes claims up to this size do not count, because their number is limited
  MemoryPool(long limit, long exemptBytes, LongSupplier nanoTime) {
    this.limit = limit;
    this.exemptBytes = exemptBytes;
    this.nanoTime = nanoTime;
    this.shortUntil = nanoTime.getAsLong();
  }

  /// Returns an empty claim.
  public Claim claim() {
    return new Claim();
  }

  /// Makes the ports disconnect the slow callers that use this pool.
  public void reportShortage() {
    shortUntil = nanoTime.getAsLong() + SHORTAGE_NANOS;
  }

  boolean isShort() {
    return shortUntil - nanoTime.getAsLong() > 0;
  }

  long used() {
    return used.get();
  }

  private void wakeNext() {
    if (used.get() < limit) {
      waiters.wakeFirst();
    }
  }

  /// The memory of one request or stream.
  public final class Claim {
    private volatile long held;

    private Claim() {}

    /// Changes the size, unless that needs more memory and the pool is full.
    public boolean tryResize(long bytes) {
      return resize(bytes, limit);
    }

    /// Like [#tryResize] with twice the limit, for work that is already done.
    boolean tryOverdraw(long bytes) {
      return resize(bytes, 2 * limit);
    }

    /// Like [#tryResize], but waits for memory. The size may change in the meantime.
    public boolean awaitResize(LongSupplier bytes, Duration patience) {
      try {
        return waiters.await(() -> tryResize(bytes.getAsLong()), patience.toNanos());
      } catch (InterruptedException portClosed) {
        Thread.currentThread().interrupt();
        return false;
      } finally {
        wakeNext();
      }
    }

    /// Returns the memory. The claim can be used again.
    public void release() {
      var unused = tryResize(0);
    }

    boolean isWantedByOthers() {
      return held > 0 && isShort();
    }

    private boolean resize(long bytes, long ceiling) {
      long counted = bytes <= exemptBytes ? 0 : bytes;
      if (counted == held) {
        return true;
      }
      try (var locked = lock.hold()) {
        if (counted > held && used.get() - held >= ceiling) {
          reportShortage();
          return false;
        }
        used.addAndGet(counted - held);
        wakeNext();
        held = counted;
        return true;
      }
    }
  }
}
