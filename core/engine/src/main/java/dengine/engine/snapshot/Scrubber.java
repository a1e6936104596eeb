package dengine.engine.snapshot;

import dengine.api.log.SafeLogger;
import dengine.engine.spi.DigestMismatchException;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.StateMachine;
import dengine.engine.spi.StorageException;
import dengine.raft.Position;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Verifies the data that snapshots reuse without reading it: first the parts of the newest
/// snapshot, then whatever the state machine [stores itself][StateMachine#scrub]. Corruption there
/// would otherwise go unnoticed until the data is needed.
///
/// It runs on the snapshot worker, in short steps between snapshots, and reads at the rate at which
/// snapshots are written. Only [#request] may be called from other threads.
final class Scrubber {

  private static final Logger LOG = SafeLogger.of(Scrubber.class.getName());

  /// Not at once, so that it does not slow a node that is catching up.
  static final Duration FIRST_DELAY = Duration.ofHours(1);

  static final Duration INTERVAL = Duration.ofDays(1);

  private static final int STEP_BYTES = 4 << 20;

  private final SnapshotContext node;
  private final Consumer<DigestMismatchException> onMismatch;
  private final TokenBucket tokens;
  private final AtomicReference<@Nullable CompletableFuture<Void>> requested =
      new AtomicReference<>();

  private long dueAt;
  private boolean running;
  private long startedAt;
  private final Set<SnapshotPart> unverified = new HashSet<>();
  private @Nullable OpenPart part;
  private StateMachine.@Nullable Scrub scrub;

  /// A snapshot is open only for one part, because it keeps all its parts on disk.
  private record OpenPart(SnapshotStore.Reading snapshot, InputStream bytes) {}

  /// The request that the running scrub serves.
  private @Nullable CompletableFuture<Void> serving;

  Scrubber(SnapshotContext node, Consumer<DigestMismatchException> onMismatch) {
    this.node = node;
    this.onMismatch = onMismatch;
    long now = node.clock().nanoTime();
    this.tokens = new TokenBucket(node.options().writeBytesPerSecond(), now);
    this.dueAt = now + FIRST_DELAY.toNanos();
  }

  /// Asks for a scrub of the state machine at full speed. The caller wakes the worker.
  ///
  /// @return completes when a scrub that began after this call has found nothing wrong
  CompletableFuture<Void> request() {
    CompletableFuture<Void> created = new CompletableFuture<>();
    CompletableFuture<Void> waiting = requested.compareAndExchange(null, created);
    return waiting == null ? created : waiting;
  }

  /// Takes the next step if it is due, and returns the time of the one after it.
  long work(long now) {
    try {
      if (serving == null && requested.get() != null) {
        stop();
        serving = requested.getAndSet(null);
        begin(now);
      } else if (!running && now - dueAt >= 0) {
        begin(now);
        findParts();
      }
      if (running && (serving != null || tokens.isOpen(now)) && !step()) {
        succeeded();
      }
    } catch (Throwable failure) {
      failed(failure);
    }
    if (serving != null || requested.get() != null) {
      return now;
    }
    return running ? tokens.due(now) : dueAt;
  }

  private void begin(long now) {
    running = true;
    startedAt = now;
    if (serving == null) {
      dueAt = now + INTERVAL.toNanos();
    }
  }

  private void findParts() {
    Optional<Position> newest = newest();
    if (newest.isPresent()) {
      try (SnapshotStore.Reading reading = node.store().open(newest.get())) {
        unverified.addAll(reading.parts().map(SnapshotParts::list).orElse(List.of()));
      } catch (StorageException unreadable) {
        node.unreadable().add(newest.get(), unreadable);
      }
    }
  }

  private Optional<Position> newest() {
    return node.store().latest().map(snapshot -> snapshot.point().position());
  }

  /// Returns whether there is more to verify.
  private boolean step() throws IOException {
    if (part != null || !unverified.isEmpty()) {
      verifyParts();
      return true;
    }
    StateMachine.Scrub current = scrub == null ? node.machine().scrub().orElse(null) : scrub;
    scrub = current;
    if (serving == null) {
      tokens.pass(STEP_BYTES);
    }
    return current != null && current.advance(STEP_BYTES);
  }

  private void verifyParts() {
    try {
      OpenPart open = part == null ? openNext(newest().orElseThrow()) : part;
      part = open;
      if (open != null && !read(open.bytes)) {
        closePart();
      }
    } catch (IOException | StorageException unreadable) {
      closePart();
      // The next snapshot replaces the part, and the newest one still has it if it is reused.
      node.unreadable().add(newest().orElseThrow(), unreadable);
      node.counters().scrubsFailed.increment();
    }
  }

  /// Returns null if the snapshot has no part left to verify.
  private @Nullable OpenPart openNext(Position newest) {
    Set<SnapshotPart> left = Set.copyOf(unverified);
    unverified.clear(); // stays so if the manifest is unreadable
    SnapshotStore.Reading snapshot = node.store().open(newest);
    OpenPart opened = null;
    try {
      List<SnapshotPart> parts = snapshot.parts().map(SnapshotParts::list).orElse(List.of());
      parts.stream().filter(left::contains).forEach(unverified::add);
      SnapshotPart next = parts.stream().filter(left::contains).findFirst().orElse(null);
      unverified.remove(next);
      opened =
          next == null ? null : new OpenPart(snapshot, snapshot.parts().orElseThrow().open(next));
      return opened;
    } finally {
      if (opened == null) {
        snapshot.close();
      }
    }
  }

  /// Reads one step, and returns whether there is more. The last read verifies the checksum.
  private boolean read(InputStream bytes) throws IOException {
    byte[] buffer = new byte[64 << 10];
    int done = 0;
    while (done < STEP_BYTES) {
      int count = bytes.read(buffer);
      if (count < 0) {
        return false;
      }
      tokens.pass(count);
      done += count;
    }
    return true;
  }

  private void closePart() {
    OpenPart open = part;
    part = null;
    if (open != null) {
      try (SnapshotStore.Reading unused = open.snapshot) {
        open.bytes.close();
      } catch (IOException e) {
        LOG.log(Logger.Level.WARNING, () -> "node=" + node.id() + " event=close-failed", e);
      }
    }
  }

  private void succeeded() {
    CompletableFuture<Void> served = serving;
    long millis = (node.clock().nanoTime() - startedAt) / 1_000_000;
    stop();
    node.counters().scrubs.increment();
    LOG.log(
        Logger.Level.INFO,
        () -> "node=%d event=scrub-finished millis=%d".formatted(node.id(), millis));
    if (served != null) {
      served.complete(null);
    }
  }

  private void failed(Throwable cause) {
    CompletableFuture<Void> served = serving;
    stop();
    node.counters().scrubsFailed.increment();
    LOG.log(
        Logger.Level.WARNING,
        () -> "node=" + node.id() + " event=scrub-failed cause=\"" + cause + "\"",
        cause);
    if (cause instanceof DigestMismatchException mismatch) {
      onMismatch.accept(mismatch);
    }
    if (served != null) {
      served.completeExceptionally(cause);
    }
  }

  /// Restarts a running periodic scrub later, because it keeps old files and records on disk.
  void postpone() {
    if (running && serving == null) {
      stop();
      dueAt = node.clock().nanoTime() + FIRST_DELAY.toNanos();
    }
  }

  /// Abandons the running scrub, if there is one.
  void stop() {
    StateMachine.Scrub open = scrub;
    scrub = null;
    serving = null;
    running = false;
    unverified.clear();
    closePart();
    if (open != null) {
      open.close();
    }
  }
}
