package dengine.engine.snapshot;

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
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Verifies the data that snapshots reuse without reading it: first the parts of the newest
/// snapshot, then whatever the state machine [stores itself][StateMachine#scrub]. Corruption there
/// would otherwise go unnoticed until the data is needed.
///
/// It runs on the snapshot worker, in short steps between snapshots, and reads at the rate at which
/// snapshots are written. Only [#request] may be called from other threads.
final class Scrubber {

  private static final Logger LOG = System.getLogger(Scrubber.class.getName());

  /// Not at once, so that it does not slow a node that is catching up.
  static final Duration FIRST_DELAY = Duration.ofHours(1);

  static final Duration INTERVAL = Duration.ofDays(1);

  private static final int STEP_BYTES = 4 << 20;

  private final SnapshotContext node;
  private final Consumer<DigestMismatchException> onMismatch;
  private final BooleanSupplier closing;
  private final TokenBucket tokens;
  private final AtomicReference<@Nullable CompletableFuture<Void>> requested =
      new AtomicReference<>();

  private long dueAt;
  private boolean running;
  private long startedAt;
  private final Set<SnapshotPart> unverified = new HashSet<>();
  private StateMachine.@Nullable Scrub scrub;

  /// The request that the running scrub serves.
  private @Nullable CompletableFuture<Void> serving;

  Scrubber(
      SnapshotContext node, Consumer<DigestMismatchException> onMismatch, BooleanSupplier closing) {
    this.node = node;
    this.onMismatch = onMismatch;
    this.closing = closing;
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
    if (!unverified.isEmpty()) {
      verifyParts(newest().orElseThrow());
      return true;
    }
    StateMachine.Scrub current = scrub == null ? node.machine().scrub().orElse(null) : scrub;
    scrub = current;
    if (serving == null) {
      tokens.pass(STEP_BYTES);
    }
    return current != null && current.advance(STEP_BYTES);
  }

  /// Opens the snapshot for one step only, because an open one keeps all its parts on disk.
  private void verifyParts(Position newest) {
    try (SnapshotStore.Reading reading = node.store().open(newest)) {
      long bytes = 0;
      for (SnapshotPart part : reading.parts().map(SnapshotParts::list).orElse(List.of())) {
        if (bytes >= STEP_BYTES) {
          return;
        }
        if (unverified.remove(part)) {
          verify(reading.parts().orElseThrow(), part);
          bytes += part.bytes();
          tokens.pass(part.bytes());
        }
      }
    } catch (IOException | StorageException unreadable) {
      node.unreadable().add(newest, unreadable);
      node.counters().scrubsFailed.increment();
      dueAt = node.clock().nanoTime() + FIRST_DELAY.toNanos(); // more parts may be corrupt
    }
    unverified.clear();
  }

  private void verify(SnapshotParts parts, SnapshotPart part) throws IOException {
    try (InputStream in = parts.open(part)) {
      byte[] buffer = new byte[256 << 10];
      while (!closing.getAsBoolean() && in.read(buffer) >= 0) {
        // Reading verifies the checksum.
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

  /// Abandons the running scrub, if there is one.
  void stop() {
    StateMachine.Scrub open = scrub;
    scrub = null;
    serving = null;
    running = false;
    unverified.clear();
    if (open != null) {
      open.close();
    }
  }
}
