package dengine.recipes;

import dengine.api.DEngineException;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A [DistributedLock] for code that takes a [Lock]: it belongs to a thread, and is reentrant.
///
/// It behaves like a fair [ReentrantLock] without conditions, with two differences:
///
/// - It throws a [DEngineException] if the cluster does not respond within the client's deadline.
///   A timed `tryLock` returns false instead if its timeout comes first.
/// - It can be lost; see [#holding]. The thread then gets a [ConcurrentModificationException] when
///   it locks again, or unlocks for the last time. It still has to unlock as often as it has
///   locked. Unlocking a lost lock never blocks.
public final class ThreadLock implements Lock {

  private final DistributedLock lock;

  /// Chooses the thread that has the lock, or is next to ask the cluster for it.
  private final ReentrantLock local = new ReentrantLock(true);

  /// Belongs to the thread that holds [#local].
  private @Nullable Holding held;

  ThreadLock(DistributedLock lock) {
    this.lock = lock;
  }

  /// Returns this thread's lock handle, which provides the fencing token and loss notification.
  ///
  /// @throws IllegalMonitorStateException if this thread does not hold the lock
  public Holding holding() {
    if (!local.isHeldByCurrentThread() || held == null) {
      throw new IllegalMonitorStateException("this thread does not hold the lock");
    }
    return held;
  }

  @Override
  public void lock() {
    local.lock();
    take(() -> uninterrupted(() -> Optional.of(lock.lock())));
  }

  @Override
  public void lockInterruptibly() throws InterruptedException {
    var unused = tryLock(Long.MAX_VALUE, TimeUnit.NANOSECONDS); // 292 years
  }

  @Override
  public boolean tryLock() {
    return local.tryLock() && take(() -> uninterrupted(lock::tryLock));
  }

  @Override
  public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
    long begin = System.nanoTime();
    Duration timeout = Duration.ofNanos(unit.toNanos(time));
    try {
      return local.tryLock(time, unit)
          && take(() -> lock.tryLock(timeout.minusNanos(System.nanoTime() - begin)));
    } catch (DEngineException failure) {
      if (!Thread.interrupted()) {
        throw failure;
      }
      InterruptedException interrupted =
          new InterruptedException("interrupted while waiting for a lock");
      interrupted.initCause(failure);
      throw interrupted;
    }
  }

  /// Asks the cluster, unless this thread has the lock already. If that fails, [#local] is given
  /// back.
  private boolean take(Supplier<Optional<Holding>> attempt) {
    boolean taken = false;
    try {
      if (held == null) {
        held = attempt.get().orElse(null);
      } else if (!held.isHeld()) {
        throw lost(held);
      }
      taken = held != null;
      return taken;
    } finally {
      if (!taken) {
        local.unlock();
      }
    }
  }

  /// Repeats an attempt that an interruption ended, as [Lock#lock] must not heed one.
  private static Optional<Holding> uninterrupted(Supplier<Optional<Holding>> attempt) {
    boolean interrupted = false;
    try {
      for (; ; ) {
        interrupted |= Thread.interrupted();
        try {
          return attempt.get();
        } catch (DEngineException failure) {
          if (!Thread.currentThread().isInterrupted()) {
            throw failure;
          }
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  @Override
  public void unlock() {
    Holding current = holding();
    try {
      if (local.getHoldCount() == 1) {
        held = null;
        boolean toTheEnd = current.isHeld();
        current.close();
        if (!toTheEnd) {
          throw lost(current);
        }
      }
    } finally {
      local.unlock();
    }
  }

  private static ConcurrentModificationException lost(Holding what) {
    return new ConcurrentModificationException(
        "the lock was lost, and another process may have held it: " + what);
  }

  @Override
  public Condition newCondition() {
    throw new UnsupportedOperationException("distributed locks do not support conditions");
  }
}
