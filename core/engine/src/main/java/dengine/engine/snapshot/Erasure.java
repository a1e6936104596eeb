package dengine.engine.snapshot;

import static java.util.stream.Collectors.joining;

import dengine.engine.ReplicaStatus;
import dengine.engine.file.ErasableSnapshots;
import dengine.engine.file.ErasedState;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.raft.Event;
import dengine.raft.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Rids a node's files of the data that was deleted or overwritten up to an index.
///
/// It starts a new log file, has the state machine rewrite its own files, and takes a snapshot.
/// Only after that snapshot has been read back does it give up the snapshots and the log that the
/// node would otherwise retain. It uses ordinary retention and log compaction for that, so a crash
/// at any point leaves a directory that recovery knows. The result comes from listing the files.
///
/// The snapshot worker owns it, and polls it between snapshots.
final class Erasure {
  private static final long POLL_NANOS = 20_000_000;
  private static final int MAX_NAMED_FILES = 5;

  /// @param isDone does what is possible now, and returns whether the next step may begin
  /// @param obstacle what to report if the step takes too long; null if it may take any time
  private record Step(BooleanSupplier isDone, @Nullable Supplier<String> obstacle) {}

  /// Ends the erasure early, with a message for the operator.
  private static final class Abandoned extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Abandoned(String why) {
      super(why);
    }
  }

  final CompletableFuture<List<String>> result = new CompletableFuture<>();

  private final SnapshotContext node;
  private final NodeSnapshots snapshots;
  private final NodeSnapshots.ErasureHost host;
  private final long patienceNanos;
  private final Deque<Step> steps = new ArrayDeque<>();
  private final List<String> remaining = new ArrayList<>();

  private boolean isWaiting;
  private long waitingSince;
  private long receivedBefore;

  /// No snapshot from this index on has the old data. Waiting for a majority to confirm the newest
  /// one instead might never end under load.
  private long cleanIndex;

  private Position lastOldEntry = Position.ORIGIN;
  private Optional<Path> stateDirectory = Optional.empty();
  private @Nullable Snapshot verified;
  private List<Path> leftFiles = List.of();

  /// Only confirms the state at an index, unless [#thenErase] is called.
  Erasure(
      SnapshotContext node,
      NodeSnapshots snapshots,
      NodeSnapshots.ErasureHost host,
      long index,
      Duration patience) {
    this.node = node;
    this.snapshots = snapshots;
    this.host = host;
    this.patienceNanos = patience.toNanos();
    awaitApplied(() -> index);
    awaitAgreement(() -> index);
  }

  /// Adds the steps that change files.
  Erasure thenErase(Supplier<CompletableFuture<ErasedState>> eraseState) {
    steps.add(new Step(polling(this::startCleanLog, this::logStarted), null));
    steps.add(new Step(polling(eraseState, this::stateErased), null));
    awaitApplied(() -> lastOldEntry.index());
    steps.add(new Step(polling(this::takeSnapshot, this::snapshotTaken), null));
    awaitAgreement(() -> cleanIndex);
    steps.add(new Step(this::keepOnlyVerified, null));
    steps.add(
        new Step(this::releaseLog, () -> "the old log is kept for a member that is catching up"));
    steps.add(new Step(polling(this::deleteLog, this::logDeleted), this::describeLeftFiles));
    steps.add(new Step(this::deleteUnlisted, this::describeLeftFiles));
    steps.add(new Step(this::reportOtherStates, null));
    return this;
  }

  /// Takes the steps that are possible now, and returns the time of the next call.
  long work() {
    try {
      while (!steps.isEmpty()) {
        requireSoundStates();
        if (!steps.getFirst().isDone.getAsBoolean()) {
          return waitFor(steps.getFirst());
        }
        steps.removeFirst();
        isWaiting = false;
      }
    } catch (Throwable failure) {
      Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
      remaining.add("erasing did not finish: " + Objects.requireNonNull(cause).getMessage());
    }
    result.complete(List.copyOf(remaining));
    return node.clock().nanoTime();
  }

  private long waitFor(Step step) {
    long now = node.clock().nanoTime();
    if (!isWaiting) {
      isWaiting = true;
      waitingSince = now;
    } else if (step.obstacle != null && now - waitingSince > patienceNanos) {
      throw new Abandoned(step.obstacle.get());
    }
    return now + POLL_NANOS;
  }

  /// A step that runs on another thread, and is started again until its result is accepted.
  private static <T> BooleanSupplier polling(
      Supplier<CompletableFuture<T>> start, Predicate<T> accept) {
    Deque<CompletableFuture<T>> running = new ArrayDeque<>(1);
    return () -> {
      if (running.isEmpty()) {
        running.add(start.get());
      }
      return running.getFirst().isDone() && accept.test(running.removeFirst().join());
    };
  }

  private void awaitApplied(LongSupplier index) {
    steps.add(
        new Step(
            () -> host.applier().applied() >= index.getAsLong(),
            () ->
                "the node is behind: it has applied entry %d, but needs %d"
                    .formatted(host.applier().applied(), index.getAsLong())));
  }

  /// If this state is wrong, the old snapshot and the log may be the only way to the right one.
  private void awaitAgreement(LongSupplier index) {
    steps.add(
        new Step(
            () -> !host.hasDigest() || host.replicas().get().agreedIndex() >= index.getAsLong(),
            () -> "no majority has confirmed this node's state; see 'dengine status'"));
  }

  private void requireSoundStates() {
    Optional<String> outOfService = host.outOfService().get();
    if (outOfService.isPresent()) {
      throw new Abandoned("the node is " + outOfService.get() + "; a repair may need the old data");
    }
    for (ReplicaStatus.Member member : host.replicas().get().members()) {
      if (member.state().isAlarming()) {
        throw new Abandoned(
            "the state of node %d is %s, and a repair may need the old data; see 'dengine status'"
                .formatted(member.id(), member.state().name().toLowerCase(Locale.ROOT)));
      }
    }
  }

  private CompletableFuture<Optional<Position>> startCleanLog() {
    if (!host.writer().isErasable() || !(node.store() instanceof ErasableSnapshots)) {
      throw new Abandoned("the node has custom storage, whose log and snapshots it cannot erase");
    }
    receivedBefore = snapshots.activity().received();
    snapshots.taker().postponeScrub();
    return host.writer().startCleanFile();
  }

  private boolean logStarted(Optional<Position> last) {
    lastOldEntry =
        last.orElseThrow(
            () -> new Abandoned("the disk is too full for a new log file; free some space"));
    return true;
  }

  private boolean stateErased(ErasedState state) {
    remaining.addAll(state.remaining());
    stateDirectory = state.directory().map(it -> it.toAbsolutePath().normalize());
    return true;
  }

  /// A snapshot at the same index is not enough, because it may link to the old files.
  private CompletableFuture<Snapshot> takeSnapshot() {
    snapshots.taker().renew();
    return snapshots.taker().request();
  }

  private boolean snapshotTaken(Snapshot snapshot) {
    cleanIndex = snapshot.point().position().index();
    return true;
  }

  /// Without the older snapshots and the log, recovery has nothing to fall back on.
  private boolean keepOnlyVerified() {
    List<Snapshot> clean =
        node.store().list().stream()
            .filter(it -> it.point().position().index() >= cleanIndex)
            .toList();
    if (clean.isEmpty()) {
      throw new Abandoned("the node has discarded its state");
    }
    Position position = clean.getFirst().point().position();
    long newest = clean.getLast().point().position().index();
    try (SnapshotStore.Reading reading = node.store().open(position)) {
      reading.verify(snapshots.taker()::isClosing);
    } catch (IOException | StorageException unreadable) {
      if (snapshots.taker().isClosing()) {
        throw new Abandoned("the node is stopping");
      }
      node.unreadable().add(position, unreadable);
      throw new Abandoned(
          "the new snapshot cannot be read back, so the old log was not erased; check the disk ("
              + unreadable.getMessage()
              + ")");
    }
    requireSoundStates(); // reading may have taken long
    snapshots.taker().deleteOld(Math.min(newest, host.applier().applied()), clean.size());
    requireNothingReceived();
    if (node.store().list().size() > clean.size() || newest > host.applier().applied()) {
      throw new Abandoned("the node is installing a snapshot");
    }
    verified = clean.getFirst();
    return true;
  }

  /// A peer's snapshot consists of that peer's files, which may not have been erased yet.
  private void requireNothingReceived() {
    if (snapshots.activity().received() != receivedBefore) {
      throw new Abandoned("the node has received a snapshot from another member meanwhile");
    }
  }

  private boolean releaseLog() {
    if (snapshots.status().firstIndex() > lastOldEntry.index()) {
      return true;
    }
    var point = Objects.requireNonNull(verified).point();
    node.loop().post(new Event.SnapshotTaken(point, lastOldEntry.index() + 1), false);
    return false;
  }

  private CompletableFuture<List<Path>> deleteLog() {
    return host.writer().deleteEarlierFiles(lastOldEntry);
  }

  private boolean logDeleted(List<Path> earlier) {
    if (!earlier.isEmpty() && !earlier.equals(leftFiles)) {
      var unused = files().deleteUnlisted(); // the log's files await the same disposal
    }
    leftFiles = earlier;
    return earlier.isEmpty();
  }

  private boolean deleteUnlisted() {
    leftFiles = files().deleteUnlisted();
    return leftFiles.isEmpty();
  }

  private String describeLeftFiles() {
    if (leftFiles.isEmpty()) {
      return "the disk is too slow to delete the old log in time";
    }
    int more = leftFiles.size() - MAX_NAMED_FILES;
    return "old files are still in use, for example by a backup or a snapshot transfer: "
        + leftFiles.stream().limit(MAX_NAMED_FILES).map(Path::toString).collect(joining(", "))
        + (more > 0 ? " and " + more + " more" : "");
  }

  private boolean reportOtherStates() {
    requireNothingReceived();
    for (Path copy : files().otherStates()) {
      if (!stateDirectory.equals(Optional.of(copy.toAbsolutePath().normalize()))) {
        remaining.add(copy + " may hold an earlier state; delete it if it is no longer needed");
      }
    }
    return true;
  }

  private ErasableSnapshots files() {
    return (ErasableSnapshots) node.store();
  }
}
