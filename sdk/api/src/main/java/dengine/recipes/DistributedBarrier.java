package dengine.recipes;

import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.RejectedException;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.scope.RecipeScope;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/// A distributed barrier, which blocks processes until another process releases them:
///
/// ```java
/// DistributedBarrier barrier = DistributedBarrier.of(client, "migration");
/// barrier.raise();
/// migrate();
/// barrier.lower(); // releases all callers of await()
/// ```
///
/// It stays raised when the process that raised it dies.
public final class DistributedBarrier {

  /// A watch on a partitioned node stays silent, so a waiter also reads the key at this interval.
  private static final long RECHECK_NANOS = Duration.ofSeconds(10).toNanos();

  private final Client client;
  private final String key;

  private DistributedBarrier(Client client, String key) {
    this.client = client;
    this.key = key;
  }

  /// Returns the barrier with this name. A barrier is down until it is raised.
  ///
  /// @param client any client of the cluster; the caller remains responsible for closing it
  /// @param name any string of up to 1024 bytes; the key is `/barriers/name`
  public static DistributedBarrier of(Client client, String name) {
    return new DistributedBarrier(client, "/barriers/" + RecipeKeys.segment(name));
  }

  /// Raises the barrier, so that waiters block. Does nothing if it is already raised.
  public void raise() {
    client.put(key, "");
  }

  /// Lowers the barrier, releasing all waiters.
  public void lower() {
    client.delete(key);
  }

  /// Waits until the barrier is down.
  ///
  /// @throws dengine.api.ClusterUnavailableException if the cluster cannot be reached at first, or
  ///     the thread is interrupted
  public void await() {
    var unused = await(TimeLimit.NONE);
  }

  /// Waits until the barrier is down, for a limited time. A timeout of less than a second still
  /// gives the cluster a second to respond.
  ///
  /// @return whether it is down; false if the cluster has not responded in time
  public boolean await(Duration timeout) {
    TimeLimit limit = new TimeLimit(client, timeout);
    long raisedAt = 0;
    do {
      // The watch comes first, so that no change is missed.
      CompletableFuture<Watch> begun = RecipeScope.requests(client).watch(key);
      try {
        Watch watch = limit.response(begun);
        Optional<KeyValue> raised = limit.response(RecipeScope.requests(client).get(key));
        if (raised.isEmpty() || (raisedAt != 0 && raised.get().createRevision() != raisedAt)) {
          return true; // even if it was raised again since
        }
        raisedAt = raised.get().createRevision();
        if (awaitLowering(watch, raised.get(), limit)) {
          return true;
        }
      } catch (TimeoutException noResponse) {
        return false;
      } catch (RejectedException failure) {
        if (raisedAt == 0 || !WaitingLine.isTransient(failure)) {
          throw failure;
        }
        limit.waitFor(new CompletableFuture<>(), WaitingLine.RETRY_NANOS);
      } finally {
        var unused = begun.thenAccept(Watch::close);
      }
    } while (limit.left() > 0);
    return false;
  }

  /// Returns false if the time is up, or the watch has ended or gone silent.
  private static boolean awaitLowering(Watch watch, KeyValue raised, TimeLimit limit) {
    for (long left = limit.left(); left > 0; left = limit.left()) {
      WatchEvent event = watch.poll(Duration.ofNanos(Math.min(left, RECHECK_NANOS))).orElse(null);
      if (event == null || event instanceof WatchEvent.Canceled) {
        return false;
      }
      // The watch may be on a node that is behind, and report an earlier lowering.
      if (event instanceof WatchEvent.Delete && event.revision() > raised.modRevision()) {
        return true;
      }
    }
    return false;
  }
}
