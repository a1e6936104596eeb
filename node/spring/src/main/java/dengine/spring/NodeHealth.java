package dengine.spring;

import dengine.api.Admin;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
import dengine.api.lock.Waiters;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Reports the health of the node or the cluster, for both Spring Boot 3 and 4.
///
/// It reports the last state that its watch delivered, because [Lifecycle#state] of a remote client
/// blocks for the whole deadline while no server responds. It does not share the watch of
/// [NodeStatePublisher], which the application's listeners can block.
final class NodeHealth implements AutoCloseable {

  /// A check this soon after the start waits for the first state instead of reporting a failure.
  /// A JVM's first connection loads gRPC and TLS, which can take more than a second.
  private static final long STARTUP_NANOS = TimeUnit.SECONDS.toNanos(3);

  /// @param serving whether a leader is known that serves, and an embedded node keeps up with it
  /// @param details who leads, and what the node does
  record Report(boolean serving, Map<String, Object> details) {}

  private final Lifecycle node;
  private final long startedAt = System.nanoTime();
  private final Waiters firstState = new Waiters();
  private final Admin.Watching watching;

  /// Written by the watch's thread.
  private volatile @Nullable NodeState latest;

  NodeHealth(Lifecycle node) {
    this.node = node;
    this.watching =
        node.watch(
            now -> {
              latest = now;
              firstState.wakeAll();
            });
  }

  Report report() {
    try {
      long left = STARTUP_NANOS - (System.nanoTime() - startedAt);
      var unused = firstState.await(() -> latest != null, left);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    NodeState now = latest;
    if (now == null || now.phase() == NodeState.Phase.UNREACHABLE) {
      return new Report(false, Map.of("error", "no server is reachable"));
    }
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("phase", now.phase().name());
    details.put("node", now.nodeId());
    now.role().ifPresent(role -> details.put("role", role.name()));
    now.leader()
        .ifPresent(
            leader -> {
              details.put("leader", leader.id());
              if (!leader.address().isEmpty()) {
                details.put("leaderAddress", leader.address());
              }
            });
    details.put("term", now.term());
    now.cause().ifPresent(cause -> details.put("error", cause));
    Optional<String> notReady = now.isServing() ? node.notReadyReason() : Optional.empty();
    notReady.ifPresent(reason -> details.put("notReady", reason));
    return new Report(now.isServing() && notReady.isEmpty(), details);
  }

  @Override
  public void close() {
    watching.close();
  }
}
