package dengine.kv.dispatch;

import dengine.api.Bytes;
import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.KeyRange;
import dengine.api.RateLimitedException;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.api.lock.GuardedSet;
import dengine.api.log.SafeLogger;
import dengine.api.spi.WatchHandles;
import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MemoryBudget;
import dengine.kv.history.PastChanges;
import dengine.kv.history.Skip;
import dengine.kv.watch.WatchActivity;
import dengine.kv.watch.WatchLimits;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Manages the watches of a store. The store must get the [#recorder] before it applies anything.
///
/// Thread-safe. One worker delivers the events of all watches; it starts with the first watch.
@SuppressWarnings({"exports", "InvalidBlockTag"})
public final class Watches implements AutoCloseable {

  private static final System.Logger LOG = SafeLogger.of(Watches.class.getName());

  /// What the worker has to do to the dispatcher, which belongs to it.
  private sealed interface Registration {}

  private record Add(StoreWatcher watcher) implements Registration {}

  /// Adds the watch of a single key from before the history, if the key's record permits that.
  private record Resume(
      StoreWatcher watcher, CompactedException tooOld, CompletableFuture<Watch> begun)
      implements Registration {}

  private record Remove(StoreWatcher watcher) implements Registration {}

  /// A task of another protocol, to run once all changes up to a revision are delivered.
  private record Task(long revision, Runnable action) implements Registration {}

  private final WatchLimits limits;
  private final Execution execution;
  private final RecentChanges history;
  private final WatchDispatcher dispatcher;
  private final BufferedWatches buffers;
  private final Dispatch dispatch = new Dispatch();
  private final Queue<Task> tasks = new ArrayDeque<>();
  private final Execution.Worker worker;
  private final StoreWatcher.Owner owner = new Owner();
  private final WatchQuota quota;
  private final AtomicBoolean started = new AtomicBoolean();
  private final ConcurrentLinkedQueue<Registration> registrations = new ConcurrentLinkedQueue<>();
  private final WatchHandles handles = new WatchHandles();
  private volatile boolean permissionsChanged;
  private volatile boolean closed;

  /// Creates an instance without watches.
  ///
  /// @param name the name of the worker's thread
  /// @param memory limits the unread events of all watches together
  /// @param revision the store's revision; history begins after it
  /// @param random varies the time between progress events
  public Watches(
      String name,
      WatchLimits limits,
      MemoryBudget memory,
      long revision,
      Clock clock,
      Execution execution,
      RandomGenerator random) {
    this.limits = limits;
    this.execution = execution;
    this.quota = new WatchQuota(limits, memory);
    this.history = new RecentChanges(limits.historySize(), limits.historyBytes(), revision);
    this.dispatcher = new WatchDispatcher(history, MemoryShare.PENDING_WRITES.of(memory));
    this.buffers = new BufferedWatches(dispatcher, limits, memory, clock, random);
    this.worker = execution.worker(name, clock, this::round);
  }

  /// The recorder for the store's changes.
  public ChangeRecorder recorder() {
    return history;
  }

  /// Lets watches start and catch up from the store's history. Call it before applying anything.
  public void readPastFrom(PastChanges pastChanges) {
    dispatcher.readPastFrom(pastChanges);
  }

  /// Lets the watch of a single key continue although the history does not reach back far enough.
  ///
  /// @param skip given a key and a revision, returns how a watch can continue from there
  public void skipUnchangedKeysWith(BiFunction<Bytes, Long, Optional<Skip>> skip) {
    dispatcher.skipUnchangedKeysWith(skip);
  }

  /// Suspends the watches while the state is being repaired. Call [#checkForRepair] when a repair
  /// starts or ends.
  ///
  /// @param isRepairing asked on any thread; must be quick
  /// @param trustedRevision up to which the state was correct when the latest repair started
  public void suspendDuringRepair(BooleanSupplier isRepairing, LongSupplier trustedRevision) {
    dispatcher.suspendDuringRepair(isRepairing, trustedRevision);
    endAfterRepair(isRepairing);
  }

  /// Suspends or resumes the watches, if a repair has started or ended.
  public void checkForRepair() {
    if (started.get()) {
      worker.wake();
    }
  }

  /// When a snapshot replaces a wrong state, ends the watches that may have received wrong events.
  ///
  /// @param isRepairing whether the state is known to be wrong; asked on the thread that applies
  public void endAfterRepair(BooleanSupplier isRepairing) {
    history.detectRepairsWith(isRepairing);
  }

  /// The dispatcher, for the watches of other protocols.
  public Dispatch dispatch() {
    return dispatch;
  }

  /// Begins a watch. The future is complete when this method returns, with two exceptions. If the
  /// watch wants previous values and a batch is being applied, it completes at the end of the
  /// batch, on the thread that applies it. If a single key is watched from before the history, it
  /// completes on the worker, which may have to read the key from disk.
  ///
  /// It fails with a [CompactedException] if the revision to start from is too old, a
  /// [RateLimitedException] if there are too many watches, a [ClosedException] after [#close].
  public CompletableFuture<Watch> watch(Watched what, WatchOptions options) {
    return watch(what, options, () -> true);
  }

  /// Starts a watch for a caller who may lose permission to read these keys. The watch then ends,
  /// without events of later revisions.
  ///
  /// @param permitted asked before each event, and after [#checkRights]; must be quick
  public CompletableFuture<Watch> watch(
      Watched what, WatchOptions options, BooleanSupplier permitted) {
    return watch(what, null, options, permitted);
  }

  /// Starts a watch on a key range. It is indexed by the common prefix of the range's bounds.
  public CompletableFuture<Watch> watchRange(
      KeyRange keys, WatchOptions options, BooleanSupplier permitted) {
    return watch(Watched.covering(keys), keys, options, permitted);
  }

  private CompletableFuture<Watch> watch(
      Watched what, @Nullable KeyRange range, WatchOptions options, BooleanSupplier permitted) {
    handles.closeLost();
    CompletableFuture<Watch> begun = new CompletableFuture<>();
    if (options.previousValues()) {
      history.wantPrevious();
      history.betweenBatches(() -> begin(what, range, options, permitted, begun));
      if (closed) {
        history.close();
      }
    } else {
      begin(what, range, options, permitted, begun);
    }
    return begun;
  }

  private void begin(
      Watched what,
      @Nullable KeyRange range,
      WatchOptions options,
      BooleanSupplier permitted,
      CompletableFuture<Watch> begun) {
    try {
      CompactedException tooOld = startError(options);
      if (tooOld != null && !dispatcher.maySkip(what)) {
        throw tooOld;
      }
      StoreWatcher watcher = create(what, range, options, permitted);
      register(tooOld == null ? new Add(watcher) : new Resume(watcher, tooOld, begun));
      if (closed) {
        // The last round of the worker may have missed it.
        watcher.end(stopped(watcher.from - 1));
      }
      if (tooOld == null || closed) {
        begun.complete(handles.handle(watcher.watch));
      }
    } catch (CompactedException | ClosedException | RateLimitedException rejection) {
      release(options.previousValues());
      begun.completeExceptionally(rejection);
    }
  }

  private StoreWatcher create(
      Watched what, @Nullable KeyRange range, WatchOptions options, BooleanSupplier permitted) {
    long from =
        options.fromRevision() == 0 ? history.head().revision() + 1 : options.fromRevision();
    int asked = options.bufferSize();
    StoreWatcher watcher =
        new StoreWatcher(
            what,
            range,
            options.previousValues(),
            from,
            history.head().revision(),
            asked == 0 ? limits.bufferSize() : Math.min(asked, limits.bufferSize()),
            limits.bufferBytes(),
            execution::executeCallback,
            permitted,
            owner,
            buffers);
    if (closed) {
      throw new ClosedException("the engine");
    }
    quota.acquire(watcher);
    return watcher;
  }

  /// Null if the changes from the requested revision on are available.
  private @Nullable CompactedException startError(WatchOptions options) {
    long from = options.fromRevision();
    if (from == 0) {
      return null;
    }
    long oldest = dispatcher.oldestRevision(options.previousValues());
    if (from >= oldest) {
      return null;
    }
    return from < dispatcher.oldestRevision(false)
        ? new CompactedException(from, oldest)
        : CompactedException.withoutPreviousValues(from, oldest);
  }

  private void register(Registration registration) {
    registrations.add(registration);
    if (started.compareAndSet(false, true)) {
      worker.start();
    }
    history.whenPublished(worker::wake);
    worker.wake();
  }

  /// Rechecks permissions, and ends the watches that are no longer permitted.
  public void checkRights() {
    permissionsChanged = true;
    worker.wake();
  }

  private void release(boolean previous) {
    if (previous) {
      history.wantPreviousNoMore();
    }
  }

  private long round() {
    long due;
    boolean more;
    do {
      takeRegistrations();
      if (closed) {
        dispatcher.stop("the node stopped");
        return Long.MAX_VALUE;
      }
      if (permissionsChanged) {
        permissionsChanged = false;
        buffers.checkPermissions();
      }
      more = dispatcher.work();
      due = buffers.maintain();
      more |= runTasks();
    } while (more || !registrations.isEmpty());
    if (dispatcher.isIdle() && tasks.isEmpty()) {
      history.whenPublished(null);
      if (!registrations.isEmpty()) {
        history.whenPublished(worker::wake); // a watch began in between
        worker.wake();
      }
    }
    return due;
  }

  /// Returns whether any task was due.
  private boolean runTasks() {
    boolean ran = false;
    while (!tasks.isEmpty() && tasks.element().revision <= dispatcher.revision()) {
      ran = true;
      try {
        tasks.remove().action.run();
      } catch (RuntimeException bug) {
        LOG.log(
            System.Logger.Level.ERROR, "event=watch-task-failed", bug); // the others must continue
      }
    }
    return ran;
  }

  private void takeRegistrations() {
    for (Registration next = registrations.poll(); next != null; next = registrations.poll()) {
      switch (next) {
        case Add(StoreWatcher watcher) -> {
          if (!watcher.hasEnded()) {
            buffers.add(watcher);
          }
        }
        case Resume resume -> resume(resume);
        case Remove(StoreWatcher watcher) -> buffers.remove(watcher);
        case Task task -> tasks.add(task);
      }
    }
  }

  private void resume(Resume request) {
    StoreWatcher watcher = request.watcher();
    if (watcher.hasEnded()) {
      request.begun().complete(handles.handle(watcher.watch)); // the node has stopped
      return;
    }
    Optional<Skip> skip;
    try {
      skip = dispatcher.findSkip(watcher);
    } catch (RuntimeException unreadable) {
      // The watch skips nothing yet. The dispatcher looks again, and reports a lasting failure.
      skip = Optional.of(new Skip(null, watcher.from));
    }
    if (skip.isEmpty()) {
      watcher.release();
      request.begun().completeExceptionally(request.tooOld());
      return;
    }
    buffers.add(watcher);
    dispatcher.resume(watcher, skip.get());
    request.begun().complete(handles.handle(watcher.watch));
  }

  /// Statistics about all watches.
  public WatchActivity activity() {
    RecentChanges.Head head = history.head();
    return new WatchActivity(
        quota.count(),
        dispatcher.delivered(),
        buffers.overflows(),
        dispatcher.oldestRevision(false),
        head.sequence() - head.oldest() + 1,
        head.bytes(),
        head.expiries());
  }

  /// Ends all watches, after the events of all that was applied. Call it when nothing is applied
  /// any more. Waits for the worker, also when another thread has closed it.
  @Override
  public void close() {
    closed = true;
    history.close();
    worker.close();
  }

  private WatchEvent.Canceled stopped(long upTo) {
    return new WatchEvent.Canceled(
        upTo, WatchEvent.Reason.STOPPED, dispatcher.oldestRevision(false), "the node stopped");
  }

  /// The dispatcher as other protocols use it. Internal: public for the etcd module. Unless a
  /// method says otherwise, call it from a task of [#execute] or from a [Watcher].
  ///
  /// @hidden
  public final class Dispatch {

    private final GuardedSet<Watcher> open = new GuardedSet<>();

    private Dispatch() {}

    /// Runs a task on the dispatcher's thread, once the synced watches have all changes that were
    /// applied before this call. Tasks run in order, until the node stops. Any thread.
    public void execute(Runnable task) {
      if (!closed) {
        register(new Task(history.head().revision(), task));
      }
    }

    /// Tells the dispatcher that a watch may be ready again. Any thread.
    public void wake() {
      if (!open.isEmpty()) {
        worker.wake();
      }
    }

    /// Starts a watch. Its first events follow after the current task.
    ///
    /// @throws RateLimitedException if the node has too many watches
    public void add(Watcher watcher) {
      quota.acquire(watcher);
      open.add(watcher);
      dispatcher.add(watcher);
    }

    /// The revision at which a watch can start without missing a change from `from` on. It is later
    /// than `from` if the history starts later, and the keys are known to be unchanged until then.
    ///
    /// @throws CompactedException if there is none
    /// @throws ClusterUnavailableException if the store cannot tell at the moment
    public long startFor(KeyRange keys, long from) {
      return dispatcher.startFor(Watched.covering(keys), from);
    }

    /// Checks that the watches are not [suspended][Watcher#suspended].
    ///
    /// @throws ClusterUnavailableException if they are
    public void requireServing() {
      if (dispatcher.isSuspended()) {
        throw new ClusterUnavailableException(WatchDispatcher.REPAIRING);
      }
    }

    /// Forgets a watch, also after [Watcher#cancel].
    public void remove(Watcher watcher) {
      dispatcher.remove(watcher);
      if (open.remove(watcher)) {
        quota.release(watcher);
      }
    }

    /// The number of open watches. Any thread.
    public int size() {
      return open.size();
    }

    /// The revision up to which the synced watches have all changes.
    public long revision() {
      return dispatcher.revision();
    }

    /// Whether a watch may be told that it has all changes up to [#revision]. That is false for one
    /// that starts later, as after a move from a node that was ahead: its client would go back.
    public boolean isSynced(Watcher watcher) {
      return watcher.isSynced() && dispatcher.revisionOf(watcher) == revision();
    }
  }

  private final class Owner implements StoreWatcher.Owner {

    @Override
    public void onCapacityAvailable() {
      worker.wake();
    }

    @Override
    public void closed(StoreWatcher watcher) {
      registrations.add(new Remove(watcher));
      worker.wake();
    }

    @Override
    public void ended(StoreWatcher watcher) {
      quota.release(watcher);
      release(watcher.withPrevious);
    }
  }
}
