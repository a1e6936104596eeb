package dengine.api.lock;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/// A reentrant read-write lock whose readers may be virtual threads. As with a [BargingLock], they
/// wait beside the queue. Once there are readers, writers must be platform threads.
public final class BargingReadWriteLock {
  /// The longest time for which a writer yields to readers, who may have no carrier.
  private static final long YIELD_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();
  private final Waiters readers = new Waiters();
  private final Waiters writers = new Waiters();
  private final AtomicInteger waitingReaders = new AtomicInteger();
  private final AtomicInteger waitingWriters = new AtomicInteger();
  private final AtomicInteger finishedWrites = new AtomicInteger();

  /// Whether a reader woke up to find the next write in progress. Only a running thread sets this,
  /// so readers without a carrier delay at most one write.
  private volatile boolean isReaderOvertaken;

  public BargingReadWriteLock() {}

  /// Acquires the lock for reading, unless writers keep it for longer than the given time.
  public boolean tryLockForReading(long nanos) throws InterruptedException {
    return tryLockForReading(nanos, VirtualHolds.current());
  }

  /// Lets a model checker's platform threads take the path of a virtual thread.
  boolean tryLockForReading(long nanos, @Nullable VirtualHolds holds) throws InterruptedException {
    if (holds == null) {
      return lock.readLock().tryLock(nanos, TimeUnit.NANOSECONDS);
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    int writes = finishedWrites.get();
    boolean mayEnter = waitingWriters.get() == 0 || isHeldByCurrentThread();
    if (!(mayEnter && lock.readLock().tryLock()) && !awaitTurn(writes, nanos)) {
      return false;
    }
    holds.count++;
    return true;
  }

  private boolean awaitTurn(int writesBefore, long nanos) throws InterruptedException {
    waitingReaders.incrementAndGet();
    try {
      return readers.await(() -> finishedWrites.get() != writesBefore && barge(), nanos);
    } finally {
      if (waitingReaders.decrementAndGet() == 0) {
        writers.wakeAll();
      }
    }
  }

  private boolean barge() {
    boolean held = lock.readLock().tryLock();
    if (!held) {
      isReaderOvertaken = true;
    }
    return held;
  }

  /// Ends a read of the current thread.
  public void unlockForReading() {
    lock.readLock().unlock();
    VirtualHolds holds = VirtualHolds.current();
    if (holds != null) {
      holds.count--;
    }
  }

  /// Acquires the lock for writing. Preserves the interrupt status.
  @SuppressWarnings("LockNotBeforeTry") // the caller unlocks
  public void lockForWriting() {
    if (isReaderOvertaken) {
      isReaderOvertaken = false;
      writers.awaitUninterruptibly(() -> waitingReaders.get() == 0, YIELD_NANOS);
    }
    waitingWriters.incrementAndGet();
    lock.writeLock().lock();
    waitingWriters.decrementAndGet();
  }

  /// Ends a write of the current thread.
  public void unlockForWriting() {
    lock.writeLock().unlock();
    finishedWrites.incrementAndGet();
    readers.wakeAll();
  }

  /// Whether the current thread is reading or writing.
  public boolean isHeldByCurrentThread() {
    return lock.isWriteLockedByCurrentThread() || lock.getReadHoldCount() > 0;
  }
}
