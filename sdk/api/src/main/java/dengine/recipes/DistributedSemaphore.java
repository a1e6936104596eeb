package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import java.time.Duration;
import java.util.Optional;

/// A distributed semaphore, which admits a limited number of processes at a time:
///
/// ```java
/// DistributedSemaphore downloads = DistributedSemaphore.of(client, "downloads", 3);
/// try (Holding permit = downloads.acquire()) { … }
/// ```
///
/// Waiters acquire permits in arrival order. All users must specify the same number of permits.
public final class DistributedSemaphore {

  private final WaitingLine line;

  private DistributedSemaphore(WaitingLine line) {
    this.line = line;
  }

  /// Returns the semaphore with this name.
  ///
  /// @param client any client of the cluster; the caller remains responsible for closing it
  /// @param name any string of up to 1024 bytes; the keys begin with `/semaphores/name/`
  /// @param permits how many processes may hold a permit at a time
  public static DistributedSemaphore of(Client client, String name, int permits) {
    String prefix = RecipeKeys.prefix("semaphores", name);
    return new DistributedSemaphore(
        new WaitingLine(client, prefix, WaitingLine.DEFAULT_TTL, permits));
  }

  /// Returns a copy with a different TTL; see [DistributedLock#withTimeToLive].
  public DistributedSemaphore withTimeToLive(Duration ttl) {
    return new DistributedSemaphore(
        new WaitingLine(line.client(), line.prefix(), ttl, line.places()));
  }

  /// Waits for a permit.
  ///
  /// @throws dengine.api.ClusterUnavailableException if the cluster cannot be reached, or the
  ///     thread is interrupted
  public Holding acquire() {
    return new Holding(line.enter(Bytes.EMPTY));
  }

  /// Takes a permit if one is free.
  public Optional<Holding> tryAcquire() {
    return line.enterIfFree(Bytes.EMPTY).map(Holding::new);
  }

  /// Waits for a permit for a limited time.
  ///
  /// Returns empty if the timeout elapses, even if the cluster does not respond. The call may take
  /// up to a second longer than the timeout.
  public Optional<Holding> tryAcquire(Duration timeout) {
    return line.enter(Bytes.EMPTY, timeout).map(Holding::new);
  }
}
