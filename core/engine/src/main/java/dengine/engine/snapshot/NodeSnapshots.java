package dengine.engine.snapshot;

import dengine.engine.NodeException;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.SnapshotActivity;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotUpkeep;
import dengine.engine.apply.Applier;
import dengine.engine.event.EventQueue;
import dengine.engine.file.ErasedState;
import dengine.engine.log.LogWriter;
import dengine.engine.spi.Clock;
import dengine.engine.spi.Execution;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import dengine.engine.spi.Transport;
import dengine.raft.Position;
import dengine.raft.Refusal;
import dengine.raft.SnapshotPoint;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Coordinates a node's snapshots: taking them, sending them to peers, receiving them, and reading
/// the newest.
public final class NodeSnapshots {

  private static final int ATTEMPTS = 3;

  /// See [#maxLogBytesForTransfers].
  private static final int THRESHOLDS_PER_TRANSFER = 4;

  /// The other parts of a node that erasing needs.
  ///
  /// @param outOfService why the node's state cannot be trusted; empty if it can
  public record ErasureHost(
      Applier applier,
      LogWriter writer,
      Supplier<Optional<String>> outOfService,
      Supplier<ReplicaStatus> replicas,
      boolean hasDigest) {}

  private final SnapshotContext node;
  private final SnapshotStore store;
  private final long minLogBytesForTransfers;
  private final Clock clock;
  private final SnapshotCounters counters = new SnapshotCounters();
  private final SnapshotTaker taker;
  private final SnapshotTransfers transfers;

  /// Index right before the log's first entry. Written by the event loop.
  private volatile long logBase;

  /// @param name prefix of the threads' names
  /// @param logBase index right before the log's first entry
  public NodeSnapshots(
      String name,
      int id,
      SnapshotStore store,
      StateMachine machine,
      SnapshotOptions options,
      Clock clock,
      Execution execution,
      Transport transport,
      long logBase,
      EventQueue loop) {
    this.store = store;
    this.minLogBytesForTransfers =
        THRESHOLDS_PER_TRANSFER
            * Math.min(options.policy().maxBytes(), SnapshotOptions.DEFAULT.policy().maxBytes());
    this.clock = clock;
    this.logBase = logBase;
    UnreadableSnapshots unreadable = new UnreadableSnapshots(id, store);
    this.node = new SnapshotContext(id, store, machine, options, clock, loop, counters, unreadable);
    this.taker = new SnapshotTaker(name + "-snapshot", node, execution);
    SnapshotSender sender =
        new SnapshotSender(node, transport, () -> this.logBase, taker::requestPortable);
    SnapshotReceiver receiver = new SnapshotReceiver(node, transport);
    this.transfers = new SnapshotTransfers(name + "-transfer", clock, execution, sender, receiver);
  }

  public SnapshotTaker taker() {
    return taker;
  }

  public SnapshotTransfers transfers() {
    return transfers;
  }

  /// Called before the start.
  public void setMemoryBudget(MemoryBudget memory) {
    taker.setMemoryBudget(memory);
    transfers.setMemoryBudget(memory);
  }

  /// Starts the workers. A view is written only after the log entries it covers are synced:
  /// otherwise a power cut of all nodes could leave one node with a snapshot of entries that no log
  /// has any more.
  public void start(Applier applier, LogWriter writer) {
    taker.start(
        callback ->
            applier.requestView(
                view ->
                    writer.onceSynced(
                        () -> callback.accept(view),
                        why -> {
                          view.release();
                          callback.accept(new Applier.ViewResult.Failed(why));
                        })));
    transfers.start();
  }

  /// See [dengine.engine.application.ServiceSupport#erase].
  public CompletableFuture<List<String>> erase(
      ErasureHost host,
      long index,
      Duration patience,
      Supplier<CompletableFuture<ErasedState>> eraseState) {
    return run(new Erasure(node, this, host, index, patience).thenErase(eraseState));
  }

  /// See [dengine.engine.application.ServiceSupport#obstaclesToErasing].
  public CompletableFuture<List<String>> obstaclesToErasing(
      ErasureHost host, long index, Duration patience) {
    return run(new Erasure(node, this, host, index, patience));
  }

  private CompletableFuture<List<String>> run(Erasure erasure) {
    taker.add(erasure);
    return erasure.result;
  }

  public void close() {
    transfers.close();
    taker.close();
  }

  /// The log now begins right after this position.
  @SuppressWarnings("NonAtomicVolatileUpdate") // one writer: the event loop
  public void logBegins(Position base) {
    logBase = Math.max(logBase, base.index());
  }

  public Optional<SnapshotPoint> newest() {
    return store.latest().map(Snapshot::point);
  }

  /// Index of the newest snapshot; 0 if there is none.
  public long newestIndex() {
    return newest().map(point -> point.position().index()).orElse(0L);
  }

  /// How much the log may grow while its compaction waits for a peer that is receiving a snapshot.
  /// Beyond the size of the snapshot, it is cheaper to send another one.
  public long maxLogBytesForTransfers() {
    return Math.max(minLogBytesForTransfers, store.latest().map(Snapshot::bytes).orElse(0L));
  }

  /// Opens the newest snapshot. The caller closes it.
  public SnapshotStore.Reading openNewest() {
    for (int attempt = 1; ; attempt++) {
      Snapshot newest =
          store
              .latest()
              .orElseThrow(
                  () -> new NodeException.Refused(new Refusal.Invalid("there is no snapshot yet")));
      try {
        return store.open(newest.point().position());
      } catch (StorageException gone) {
        boolean replaced = store.latest().filter(newest::equals).isEmpty();
        if (!replaced || attempt == ATTEMPTS) {
          throw gone;
        }
      }
    }
  }

  public SnapshotActivity activity() {
    return counters.sum();
  }

  public SnapshotUpkeep upkeep() {
    return counters.upkeep(taker.pendingLogBytes());
  }

  public NodeStatus.History status() {
    Optional<NodeStatus.Kept> newest =
        store
            .latest()
            .map(
                snapshot ->
                    new NodeStatus.Kept(
                        snapshot.point().position(),
                        snapshot.bytes(),
                        Math.max(0, clock.wallMillis() - snapshot.createdMillis())));
    return new NodeStatus.History(logBase + 1, newest, transfers.inProgress());
  }
}
