package dengine.engine.log;

import dengine.api.log.SafeLogger;
import dengine.engine.NodeException;
import dengine.engine.NodeOptions;
import dengine.engine.Persistence;
import dengine.engine.event.EventQueue;
import dengine.engine.file.ErasableLog;
import dengine.engine.file.WatchedFiles;
import dengine.engine.latency.StageTimer;
import dengine.engine.replica.SupportedVersions;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.LogStore;
import dengine.engine.spi.MetaStore;
import dengine.raft.ClusterVersion;
import dengine.raft.Effect;
import dengine.raft.Entry;
import dengine.raft.Event;
import dengine.raft.Membership;
import dengine.raft.Position;
import java.lang.System.Logger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Writes the log to disk on a dedicated platform thread, using *group commit* without a timer. It
/// takes all queued changes, writes them together, syncs once, and reports completion. The next
/// batch accumulates during the sync. The core's memory limits bound the queue. Log compaction and
/// bootstrapping change the same files, so they also run on this thread, between batches.
///
/// No code may interrupt this thread: an interrupt during a write closes the file (`FileChannel`).
public final class LogWriter {

  private static final Logger LOG = SafeLogger.of(LogWriter.class.getName());

  private record AfterSync(Runnable action, Consumer<Throwable> otherwise) {}

  private final LogStore log;
  private final LogFloor floor = new LogFloor();
  private final MetaStore meta;
  private final Persistence persistence;
  private final int maxBatchBytes;
  private final Clock clock;
  private final EventQueue loop;

  /// Effects, and the [Runnable] tasks that must not overtake them.
  private final ConcurrentLinkedQueue<Object> queue = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<AfterSync> afterSync = new ConcurrentLinkedQueue<>();
  private final ConcurrentLinkedQueue<Consumer<MetaStore>> metaChanges =
      new ConcurrentLinkedQueue<>();
  private final LongAdder forces = new LongAdder();
  private final LongAdder forceNanos = new LongAdder();
  private final StageTimer syncTimer;
  private final Execution.Worker worker;
  private volatile boolean closing;
  private boolean unsynced;
  private boolean failed;
  private long syncDue;
  private long checkDue = Long.MIN_VALUE;
  private long lastSequence;

  public LogWriter(
      String name,
      LogStore log,
      MetaStore meta,
      NodeOptions options,
      Clock clock,
      Execution execution,
      EventQueue loop) {
    this.log = log;
    this.meta = meta;
    this.persistence = options.persistence();
    this.maxBatchBytes = options.maxLogBatchBytes();
    this.clock = clock;
    this.syncTimer = new StageTimer(clock);
    this.loop = loop;
    this.worker = execution.worker(name, clock, this::round);
  }

  public void start() {
    worker.start();
  }

  /// Queues changes of the log. Called by the event loop only, in order.
  public void submit(List<Effect.Persist> changes) {
    queue.addAll(changes);
    worker.wake();
  }

  /// Frees the space of the entries up to this position, after the changes that are queued already.
  /// Called by the event loop only.
  public void compact(Effect.Compact compact) {
    queue.add(compact);
    worker.wake();
  }

  /// Stores the initial members. Called by the event loop only.
  public void bootstrap(Effect.Found effect) {
    queue.add(effect);
    worker.wake();
  }

  /// Whether [#startCleanFile] and [#deleteEarlierFiles] are supported.
  public boolean isErasable() {
    return log instanceof ErasableLog;
  }

  /// See [ErasableLog#startCleanFile]. Any thread. Never completes if the node stops first.
  public CompletableFuture<Optional<Position>> startCleanFile() {
    return inOrder(((ErasableLog) log)::startCleanFile);
  }

  /// Repeats a compaction that the core has permitted, because the file that was active then can be
  /// deleted now. Completes like [#startCleanFile], with [ErasableLog#earlierFiles].
  public CompletableFuture<List<Path>> deleteEarlierFiles(Position upTo) {
    return inOrder(
        () -> {
          floor.raise(upTo);
          log.compact(upTo);
          return ((ErasableLog) log).earlierFiles();
        });
  }

  private <T> CompletableFuture<T> inOrder(Supplier<T> call) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task = () -> result.complete(call.get());
    queue.add(task);
    worker.wake();
    return result;
  }

  /// Changes the meta store on this writer's thread. A failure stops the node. Any thread.
  public void changeMeta(Consumer<MetaStore> change) {
    metaChanges.add(change);
    worker.wake();
  }

  /// Runs an action once everything reported as persisted so far is also synced: with `MemFirst`
  /// that may be later. Any thread; the action should not block.
  ///
  /// @param otherwise called with the reason if the sync fails or the node stops first
  public void onceSynced(Runnable action, Consumer<Throwable> otherwise) {
    if (persistence instanceof Persistence.DiskFirst) {
      action.run();
      return;
    }
    afterSync.add(new AfterSync(action, otherwise));
    if (closing) {
      failWaiting(new NodeException.Stopped("the node has stopped", null));
    } else {
      worker.wake();
    }
  }

  private void failWaiting(Throwable why) {
    for (AfterSync next = afterSync.poll(); next != null; next = afterSync.poll()) {
      next.otherwise.accept(why);
    }
  }

  public LogFloor floor() {
    return floor;
  }

  /// Times each sync.
  public StageTimer syncTimer() {
    return syncTimer;
  }

  /// Number of syncs since the start.
  public long forces() {
    return forces.sum();
  }

  /// Nanoseconds spent in syncs since the start.
  public long forceNanos() {
    return forceNanos.sum();
  }

  /// Writes the queued changes, syncs, and stops the thread.
  public void close() {
    closing = true;
    worker.close();
  }

  private long round() {
    if (failed) {
      failWaiting(new NodeException.Stopped("the log has failed", null));
      return Long.MAX_VALUE;
    }
    try {
      checkFiles();
      for (Consumer<MetaStore> next = metaChanges.poll(); next != null; next = metaChanges.poll()) {
        Thread.interrupted(); // as in write()
        next.accept(meta);
      }
      do {
        List<Effect.Persist> batch = take();
        if (!batch.isEmpty()) {
          write(batch);
        }
        compactOrBootstrap();
      } while (closing && !queue.isEmpty());
      if (!queue.isEmpty()) {
        worker.wake(); // one batch at a time
      }
      if (closing || !afterSync.isEmpty() || (unsynced && clock.nanoTime() >= syncDue)) {
        syncAndRunActions();
      }
    } catch (Throwable failure) {
      failed = true;
      failWaiting(failure);
      loop.post(new Event.StorageFailed(failure), false);
    }
    return failed ? Long.MAX_VALUE : Math.min(checkDue, unsynced ? syncDue : Long.MAX_VALUE);
  }

  private void checkFiles() {
    if (!(log instanceof WatchedFiles files)) {
      checkDue = Long.MAX_VALUE;
    } else if (clock.nanoTime() >= checkDue) {
      Thread.interrupted(); // as in write()
      files.checkFiles();
      checkDue = clock.nanoTime() + WatchedFiles.INTERVAL.toNanos();
    }
  }

  private void syncAndRunActions() {
    int waiting = afterSync.size(); // actions that arrive during the sync may need a later one
    sync();
    for (int i = 0; i < waiting; i++) {
      AfterSync next = afterSync.poll();
      if (next != null) {
        next.action.run();
      }
    }
    if (!afterSync.isEmpty()) {
      worker.wake();
    }
  }

  private void write(List<Effect.Persist> batch) {
    // A callback that ran on this thread may have left its interrupt flag set.
    Thread.interrupted();
    for (Effect.Persist change : batch) {
      // Reporting a change as persisted also vouches for all earlier ones.
      if (change.sequence() <= lastSequence) {
        throw new IllegalStateException(
            "invariant violated: change %d would be persisted after change %d"
                .formatted(change.sequence(), lastSequence));
      }
      lastSequence = change.sequence();
      if (change.reset().isPresent()) {
        floor.raise(change.reset().get().position());
      }
      ClusterVersion version = SupportedVersions.versionIn(change);
      if (!version.equals(ClusterVersion.OLDEST)) {
        meta.recordVersion(version);
      }
    }
    log.append(batch);
    unsynced = true;
    if (mustSync(batch)) {
      sync();
    }
    loop.post(new Event.Persisted(batch.getLast().sequence()), queue.isEmpty());
  }

  /// Takes the waiting changes, up to the limit of a batch.
  private List<Effect.Persist> take() {
    List<Effect.Persist> batch = new ArrayList<>();
    long bytes = 0;
    while (queue.peek() instanceof Effect.Persist next
        && (bytes == 0 || bytes + size(next) <= maxBatchBytes)) {
      bytes += size(next);
      batch.add(next);
      queue.remove();
    }
    return batch;
  }

  /// Compacts, stores the initial members or runs a task, if that is next in the queue.
  private void compactOrBootstrap() {
    switch (queue.peek()) {
      case Effect.Compact(Position upTo) -> {
        queue.remove();
        floor.raise(upTo);
        log.compact(upTo);
      }
      case Effect.Found(Membership initialMembers) -> {
        queue.remove();
        if (meta.restored().isPresent()) {
          adoptListedIncarnation(initialMembers);
        }
        meta.found(initialMembers);
        loop.post(new Event.Founded(), false);
      }
      case Runnable task -> {
        queue.remove();
        Thread.interrupted(); // as in write()
        task.run();
      }
      case null, default -> {}
    }
  }

  /// See [Effect.Found]. After a crash before the members are stored, the directory gets a new
  /// incarnation again.
  private void adoptListedIncarnation(Membership initialMembers) {
    int self = meta.identity().orElseThrow().nodeId();
    long listed = initialMembers.member(self).incarnation();
    if (listed != 0 && listed != meta.incarnation()) {
      meta.reincarnate(listed);
      LOG.log(
          Logger.Level.WARNING,
          ("node=%d event=bootstrap-resumed detail=\"restored members restarted before the cluster"
                  + " had formed; no member has seen an election, so it starts from the backup."
                  + " A state machine with its own storage must be rebuilt at the next start\"")
              .formatted(self));
    }
  }

  private boolean mustSync(List<Effect.Persist> batch) {
    return switch (persistence) {
      case Persistence.DiskFirst() -> true;
      case Persistence.MemFirst(Duration flushInterval) -> {
        long now = clock.nanoTime();
        if (syncDue <= now - flushInterval.toNanos()) {
          syncDue = now + flushInterval.toNanos();
        }
        yield now >= syncDue || batch.stream().anyMatch(change -> change.hardState().isPresent());
      }
    };
  }

  private void sync() {
    if (!unsynced) {
      return;
    }
    long start = clock.nanoTime();
    syncTimer.begin(start);
    log.force();
    long end = clock.nanoTime();
    syncTimer.end(end);
    forces.increment();
    forceNanos.add(end - start);
    unsynced = false;
    if (persistence instanceof Persistence.MemFirst(Duration flushInterval)) {
      syncDue = end + flushInterval.toNanos();
    }
  }

  private static long size(Effect.Persist change) {
    long size = Entry.OVERHEAD_BYTES;
    for (Entry entry : change.entries()) {
      size += entry.size();
    }
    return size;
  }
}
