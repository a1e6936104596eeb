package dengine.embedded;

import dengine.engine.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A node's status, cached for half a second: one reading of forty meters asks the node once. It
/// holds no reference to the node. Any thread.
final class CachedStatus {

  private static final long STALE_NANOS = Duration.ofMillis(500).toNanos();

  private final LongSupplier nanoTime;
  private final List<Consumer<NodeStatus>> listeners = new CopyOnWriteArrayList<>();

  private record Response(
      @Nullable NodeStatus status, @Nullable RuntimeException failure, long nanos) {}

  /// Concurrent readers each ask the node. If they waited for the first one, a virtual thread
  /// without a carrier would stop them all.
  private final AtomicReference<@Nullable Response> latest = new AtomicReference<>();

  CachedStatus() {
    this(System::nanoTime);
  }

  CachedStatus(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /// Calls the listener with each new status.
  void listen(Consumer<NodeStatus> listener) {
    listeners.add(listener);
  }

  /// A status that is at most half a second old.
  ///
  /// @param node asked for a new one if the cached one is older
  NodeStatus of(Supplier<NodeStatus> node) {
    Response known = latest.get();
    if (known == null || nanoTime.getAsLong() - known.nanos > STALE_NANOS) {
      return ask(node, known);
    }
    if (known.failure != null) {
      throw known.failure;
    }
    return Objects.requireNonNull(known.status);
  }

  /// Only the first response replaces the stale one, so a late one cannot undo a newer one.
  private NodeStatus ask(Supplier<NodeStatus> node, @Nullable Response stale) {
    NodeStatus fresh;
    try {
      fresh = node.get();
    } catch (RuntimeException e) {
      // Cached as well, so that an unresponsive node delays only one meter of a reading.
      latest.compareAndSet(stale, new Response(null, e, nanoTime.getAsLong()));
      throw e;
    }
    if (latest.compareAndSet(stale, new Response(fresh, null, nanoTime.getAsLong()))) {
      listeners.forEach(listener -> listener.accept(fresh));
    }
    return fresh;
  }
}
