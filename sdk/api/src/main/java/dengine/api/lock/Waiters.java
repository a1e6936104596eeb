package dengine.api.lock;

import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// A condition variable that needs no lock, and whose waiters do not depend on each other.
/// Thread-safe.
///
/// No wake-up is lost: a waiter registers and then checks the state, and the other side changes the
/// state and then looks for waiters. That state must be volatile, or guarded by a lock.
public final class Waiters {
  private static final class Waiter {
    final Thread thread = Thread.currentThread();
    volatile boolean woken;
  }

  /// Created on demand, because most locks are never contended.
  private final AtomicReference<@Nullable Queue<Waiter>> queue = new AtomicReference<>();

  public Waiters() {}

  /// Repeats an attempt after each wake-up, and returns whether it succeeded in time.
  ///
  /// @param nanos the longest wait, or [Long#MAX_VALUE] for no limit
  public boolean await(BooleanSupplier attempt, long nanos) throws InterruptedException {
    if (attempt.getAsBoolean()) {
      return true;
    }
    long start = System.nanoTime();
    while (left(start, nanos) > 0) {
      if (awaitWakeUp(attempt, start, nanos) || attempt.getAsBoolean()) {
        return true;
      }
    }
    return false;
  }

  /// Like [#await], but preserves the interrupt status instead of throwing.
  public void awaitUninterruptibly(BooleanSupplier attempt, long nanos) {
    long start = System.nanoTime();
    boolean interrupted = false;
    while (true) {
      try {
        var unused = await(attempt, left(start, nanos));
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /// Returns true if the attempt succeeded before the thread had to park.
  private boolean awaitWakeUp(BooleanSupplier attempt, long start, long nanos)
      throws InterruptedException {
    if (queue.get() == null) {
      queue.compareAndSet(null, new ConcurrentLinkedQueue<>());
    }
    Queue<Waiter> all = Objects.requireNonNull(queue.get());
    Waiter own = new Waiter();
    all.add(own);
    try {
      if (attempt.getAsBoolean()) {
        return true;
      }
      while (!own.woken && left(start, nanos) > 0) {
        if (nanos == Long.MAX_VALUE) {
          LockSupport.park(this);
        } else {
          LockSupport.parkNanos(this, left(start, nanos));
        }
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
      return false;
    } finally {
      if (!own.woken) {
        all.remove(own);
      }
    }
  }

  private static long left(long start, long nanos) {
    return nanos == Long.MAX_VALUE || nanos <= 0 ? nanos : nanos - (System.nanoTime() - start);
  }

  /// Wakes every thread that is waiting now. Never blocks.
  public void wakeAll() {
    Queue<Waiter> all = queue.get();
    // Counted first, because a woken thread may register again at once.
    for (int count = all == null ? 0 : all.size(); count > 0; count--) {
      wakeFirst();
    }
  }

  /// Wakes the thread that has waited longest, which must pass the wake-up on. This is safe only if
  /// all waiters are our own virtual threads, because they need a carrier anyway.
  public void wakeFirst() {
    Queue<Waiter> all = queue.get();
    Waiter first = all == null ? null : all.poll();
    if (first != null) {
      first.woken = true;
      LockSupport.unpark(first.thread);
    }
  }
}
