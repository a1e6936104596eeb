package dengine.recipes;

import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import java.time.Duration;
import java.util.Optional;

/// Holds programs back until another one lets them go on:
///
/// ```java
/// DistributedBarrier barrier = DistributedBarrier.of(client, "migration");
/// barrier.raise();
/// migrate();
/// barrier.lower(); // whoever is in await() goes on
/// ```
///
/// It stays raised when the program that raised it dies.
public final class DistributedBarrier {

  private static final Duration LONGEST_WAIT = Duration.ofDays(365);

  private final Client client;
  private final String key;

  private DistributedBarrier(Client client, String key) {
    this.client = client;
    this.key = key;
  }

  /// The barrier of this name; it is down unless somebody has raised it.
  ///
  /// @param client any client of the cluster; it is not closed
  /// @param name any text of up to 1024 bytes; the key is `/barriers/name`
  public static DistributedBarrier of(Client client, String name) {
    return new DistributedBarrier(client, "/barriers/" + RecipeKeys.segment(name));
  }

  /// Holds back whoever waits from now on. Does nothing if it is raised already.
  public void raise() {
    client.put(key, "");
  }

  /// Lets everybody go on.
  public void lower() {
    client.delete(key);
  }

  /// Waits until the barrier is down.
  ///
  /// @throws dengine.api.ClusterUnavailableException if the cluster cannot be reached, or the
  ///     thread
  ///     is interrupted
  public void await() {
    while (!await(LONGEST_WAIT)) {
      // It is a long migration.
    }
  }

  /// Waits until the barrier is down, for a limited time.
  ///
  /// @return whether it is down
  public boolean await(Duration timeout) {
    long begin = System.nanoTime();
    for (; ; ) {
      // Watched first, so that no change is missed.
      try (Watch watch = client.watch(key)) {
        Optional<KeyValue> raised = client.get(key);
        if (raised.isEmpty()) {
          return true;
        }
        for (boolean watching = true; watching; ) {
          Duration left = timeout.minusNanos(System.nanoTime() - begin);
          if (left.isZero() || left.isNegative()) {
            return false;
          }
          Optional<WatchEvent> event = watch.poll(left);
          // The watch may be at a node that is behind, and tell of an earlier lowering.
          if (event.orElse(null) instanceof WatchEvent.Delete lowered
              && lowered.revision() > raised.get().modRevision()) {
            return true;
          }
          watching = event.filter(e -> e instanceof WatchEvent.Canceled).isEmpty();
        }
      }
    }
  }
}
