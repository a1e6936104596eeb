package dengine.recipes;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyValue;
import java.time.Duration;
import java.util.Optional;

/// A distributed lock, held by at most one process at a time:
///
/// ```java
/// DistributedLock lock = DistributedLock.of(client, "nightly report");
/// try (Holding held = lock.lock()) {
///   storage.write(report, held.fencingToken());
/// }
/// ```
///
/// The lock is fair: waiters acquire it in arrival order. It belongs to the [Holding], not to a
/// thread, and is not reentrant. See the package documentation for what happens when its holder
/// dies or is paused.
public final class DistributedLock {

  private final WaitingLine line;
  private final Bytes holder;

  private DistributedLock(WaitingLine line, Bytes holder) {
    this.line = line;
    this.holder = holder;
  }

  /// Returns the lock with this name. All clients that use the same name share the lock.
  ///
  /// @param client any client of the cluster; the caller remains responsible for closing it
  /// @param name any string of up to 1024 bytes; the keys of the lock begin with `/locks/name/`
  public static DistributedLock of(Client client, String name) {
    String prefix = RecipeKeys.prefix("locks", name);
    return new DistributedLock(
        new WaitingLine(client, prefix, WaitingLine.DEFAULT_TTL, 1), Bytes.EMPTY);
  }

  /// Returns a copy with a different TTL, which is how long others wait after the holder dies. If
  /// the TTL is shorter than an election, a leader change may cause the lock to be lost. The
  /// default is 10 seconds.
  public DistributedLock withTimeToLive(Duration ttl) {
    return new DistributedLock(
        new WaitingLine(line.client(), line.prefix(), ttl, line.places()), holder);
  }

  /// Returns a copy with a label that identifies the holder to others; see [#holder].
  public DistributedLock as(String who) {
    return new DistributedLock(line, Bytes.of(who));
  }

  /// Waits until this process holds the lock.
  ///
  /// @throws dengine.api.ClusterUnavailableException if the cluster cannot be reached, or the
  ///     thread is interrupted
  public Holding lock() {
    return new Holding(line.enter(holder));
  }

  /// Adapts this lock to [java.util.concurrent.locks.Lock]. Each call returns a new instance, which
  /// competes with the others like a separate process. Reuse the instance for reentrant locking.
  public ThreadLock forThreads() {
    return new ThreadLock(this);
  }

  /// Takes the lock if it is free.
  public Optional<Holding> tryLock() {
    return line.enterIfFree(holder).map(Holding::new);
  }

  /// Waits for the lock for a limited time.
  ///
  /// Returns empty if the timeout elapses, even if the cluster does not respond. The call may take
  /// up to a second longer than the timeout.
  public Optional<Holding> tryLock(Duration timeout) {
    return line.enter(holder, timeout).map(Holding::new);
  }

  /// Returns the current holder's label; empty if the lock is free.
  public Optional<String> holder() {
    return line.first().map(KeyValue::text);
  }
}
