package dengine.embedded;

import dengine.engine.NodeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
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

  /// Held while the node responds, so that concurrent readers share its response. A monitor would
  /// pin their virtual threads on Java 21.
  private final Lock lock = new ReentrantLock();

  private @Nullable NodeStatus latest;
  private @Nullable RuntimeException failure;
  private long latestNanos;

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
    NodeStatus fresh;
    lock.lock();
    try {
      boolean isKnown = latest != null || failure != null;
      if (isKnown && nanoTime.getAsLong() - latestNanos <= STALE_NANOS) {
        return known();
      }
      fresh = ask(node);
    } finally {
      lock.unlock();
    }
    // Without the lock: registries have locks of their own, and may read meters while holding them.
    listeners.forEach(listener -> listener.accept(fresh));
    return fresh;
  }

  private NodeStatus known() {
    if (failure != null) {
      throw failure;
    }
    return Objects.requireNonNull(latest);
  }

  private NodeStatus ask(Supplier<NodeStatus> node) {
    latest = null;
    failure = null;
    try {
      NodeStatus status = node.get();
      latest = status;
      return status;
    } catch (RuntimeException e) {
      // Cached as well: a node that does not respond delays one meter of a reading, not all of
      // them.
      failure = e;
      throw e;
    } finally {
      latestNanos = nanoTime.getAsLong();
    }
  }
}
