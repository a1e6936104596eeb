package dengine.engine.event;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs submitted items one batch at a time. While it is idle, the submitting thread runs the batch
/// itself: waking another thread costs more than the work. While it is busy, submitting only
/// enqueues, and the queued items become the next batch.
///
/// `backlog` counts submitted and not yet finished items. The thread that raises it from 0 becomes
/// the runner, so there is never more than one. A runner takes at most as many items as are
/// counted: an item is added to the queue before it is counted, so each of them is certainly there.
/// When the run has to wait for a carrier thread, it is marked `unclaimed` meanwhile, and the
/// thread that claims it becomes the runner. A run that waits for more items is `deferred`, and the
/// thread that clears this flag hands it over.
public final class SerialExecutor<T> {

  /// The largest batch that a submitting thread runs. Under load the work moves to a carrier
  /// thread, where batches grow.
  private static final int INLINE_BATCH = 4;

  private static final int INLINE_ROUNDS = 4;

  private final ConcurrentLinkedQueue<T> queue = new ConcurrentLinkedQueue<>();
  private final AtomicInteger backlog = new AtomicInteger();
  private final AtomicBoolean unclaimed = new AtomicBoolean();
  private final AtomicBoolean deferred = new AtomicBoolean();
  private final Executor carrier;
  private final Consumer<List<T>> work;
  private final int maxBatch;

  /// Owned by the runner. Allocated at full size from the beginning: between becoming the runner
  /// and running, a thread must not need memory. If an allocation failed there, no other thread
  /// could ever become the runner.
  private final List<T> batch;

  /// Written by the runner. A stale value costs at most one needless hand-off.
  private volatile int lastBatch;

  private volatile @Nullable Thread runner;
  private volatile @Nullable Executor sharedThread;

  /// @param work runs one batch; must not throw, and must not keep the list
  public SerialExecutor(Executor carrier, int maxBatch, Consumer<List<T>> work) {
    this.carrier = carrier;
    this.maxBatch = maxBatch;
    this.work = work;
    this.batch = new ArrayList<>(maxBatch);
  }

  /// Runs the batches on this thread instead of the carrier. The thread has other work too, so the
  /// carrier takes over after a few batches in a row. It also takes over once the thread rejects
  /// tasks.
  public void runOn(Executor thread) {
    sharedThread = thread;
  }

  /// Has the carrier run what waits for the thread of [#runOn].
  public void leaveToCarrier() {
    if (sharedThread != null && unclaimed.get()) {
      carrier.execute(this::drain);
    }
  }

  /// Whether the calling thread is running a batch: then it must not wait for another one.
  public boolean runsHere() {
    return Thread.currentThread().equals(runner);
  }

  /// Items submitted and not yet finished.
  public int backlog() {
    return backlog.get();
  }

  /// Adds an item to the next batch.
  ///
  /// @param inline whether the calling thread may run the batch if the executor is idle
  public void submit(T item, boolean inline) {
    queue.add(item);
    if (backlog.getAndIncrement() == 0) {
      start(inline);
    } else {
      resume();
    }
  }

  /// Like [#submit], but starts no batch before enough items wait. An item that is submitted in any
  /// other way ends the wait.
  ///
  /// @param enough only a running batch may change it. If that batch sets it above 1, it must
  ///     ensure that an ordinary item follows in time, for example from a timer
  public void submitDeferrable(T item, boolean inline, AtomicInteger enough) {
    queue.add(item);
    int waiting = backlog.incrementAndGet();
    int wanted = enough.get(); // after counting, so that a new runner sees the last batch's value
    if (waiting > 1) {
      if (waiting >= wanted) {
        resume();
      }
    } else if (wanted <= 1 || !isOnlyItem(item)) {
      start(inline);
    } else {
      deferred.set(true);
      if (backlog.get() > 1) {
        resume(); // the other item's thread may have missed the flag
      }
    }
  }

  /// Submits the item that deferred ones wait for, and runs that batch on the calling thread
  /// however large it is: it has had its time to grow.
  public void submitAwaited(T item) {
    if (sharedThread != null || Thread.currentThread().isVirtual()) {
      submit(item, false);
    } else if (addAndAcquire(item) && !runBatch()) {
      start(false);
    }
  }

  /// Items are queued before they are counted. So a batch may have taken a deferrable item in place
  /// of an ordinary one, which must not be deferred now.
  private boolean isOnlyItem(T item) {
    return queue.size() == 1 && item.equals(queue.peek());
  }

  /// Returns whether the calling thread has become the runner.
  private boolean addAndAcquire(T item) {
    queue.add(item);
    return backlog.getAndIncrement() == 0 || deferred.compareAndSet(true, false);
  }

  private void resume() {
    if (deferred.get() && deferred.compareAndSet(true, false)) {
      start(false);
    }
  }

  private void start(boolean inline) {
    if (!(inline && runInline())) {
      unclaimed.set(true);
      handOver();
    }
  }

  /// Submits `first`, then runs an action that submits more items. All of them become one batch,
  /// where otherwise each would be a batch of its own.
  public void submitTogether(T first, Runnable submissions) {
    boolean held = addAndAcquire(first);
    if (held) {
      unclaimed.set(true);
    }
    try {
      submissions.run();
    } finally {
      if (held) {
        handOver();
      }
    }
  }

  /// Runs a batch on the calling thread if a run is waiting for its thread, because all carriers
  /// are busy or [#submitTogether] takes long.
  public void takeOver() {
    if (claim() && !runBatch()) {
      unclaimed.set(true);
      handOver();
    }
  }

  /// Runs a few small batches: what the first one causes, such as the report that entries are
  /// applied, usually follows at once. Returns whether the queue is empty.
  private boolean runInline() {
    if (Thread.currentThread().isVirtual()) {
      return false; // if it lost its carrier in a batch, the application might never give it back
    }
    for (int round = 0; round < INLINE_ROUNDS && lastBatch <= INLINE_BATCH; round++) {
      if (runBatch()) {
        return true;
      }
    }
    return false;
  }

  private void handOver() {
    Executor shared = sharedThread;
    if (shared != null) {
      try {
        shared.execute(this::runShared);
        return;
      } catch (RejectedExecutionException ended) {
        sharedThread = null;
      }
    }
    carrier.execute(this::drain);
  }

  private void runShared() {
    if (!claim()) {
      return;
    }
    for (int round = 0; round < INLINE_ROUNDS; round++) {
      if (runBatch()) {
        return;
      }
    }
    unclaimed.set(true);
    carrier.execute(this::drain);
  }

  private void drain() {
    boolean done = !claim();
    while (!done) {
      done = runBatch();
    }
  }

  private boolean claim() {
    return unclaimed.get() && unclaimed.compareAndSet(true, false);
  }

  /// Runs one batch. Returns whether the queue is empty; then this thread is no longer the runner.
  private boolean runBatch() {
    int count = Math.min(backlog.get(), maxBatch);
    for (int i = 0; i < count; i++) {
      T item = queue.poll();
      if (item == null) {
        throw new IllegalStateException("counted " + count + " items, found " + i);
      }
      batch.add(item);
    }
    lastBatch = count;
    runner = Thread.currentThread();
    boolean worked = false;
    try {
      work.accept(batch);
      worked = true;
    } finally {
      batch.clear();
      runner = null;
      if (!worked && backlog.addAndGet(-count) > 0) {
        // The work threw, against its contract. The remaining items must not wait forever.
        unclaimed.set(true);
        handOver();
      }
    }
    return backlog.addAndGet(-count) == 0;
  }
}
