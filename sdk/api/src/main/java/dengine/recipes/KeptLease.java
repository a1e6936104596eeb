package dengine.recipes;

import dengine.api.Client;
import dengine.api.ClosedException;
import dengine.api.DEngineException;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.TimeToLive;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A lease that is renewed until it is closed: for keys that say that a process is there.
///
/// ```java
/// try (KeptLease alive = KeptLease.begin(client, Duration.ofSeconds(10))) {
///   client.put("/workers/7", "busy", alive.timeToLive());
///   …
/// } // the key is gone
/// ```
///
/// Safe for any number of threads.
public final class KeptLease implements AutoCloseable {

  private static final System.Logger LOG = System.getLogger(KeptLease.class.getName());

  private final Client client;
  private final long id;
  private final long lifetime;

  // Guarded by `this`.
  private boolean over;
  private boolean lost;
  private boolean closed;
  private long validUntil;
  private final List<Runnable> listeners = new ArrayList<>();

  private KeptLease(Client client, LeaseStatus granted, long sentAt) {
    this.client = client;
    this.id = granted.id();
    this.lifetime = granted.timeToLive().toNanos();
    renewed(sentAt);
  }

  /// Begins a lease, and renews it from now on.
  ///
  /// @param timeToLive how long the keys outlive a process that has crashed or is cut off
  public static KeptLease begin(Client client, Duration timeToLive) {
    long sentAt = System.nanoTime();
    KeptLease lease = new KeptLease(client, client.leases().grant(timeToLive), sentAt);
    lease.renewLater(lease.lifetime / 3);
    return lease;
  }

  /// Renews a lease that exists, from now on. Closing it ends the lease, as if it had begun here.
  ///
  /// @throws NotFoundException if it has ended
  public static KeptLease of(Client client, long id) {
    long sentAt = System.nanoTime();
    client.leases().renew(id);
    LeaseStatus present = client.leases().status(id).orElseThrow(() -> NotFoundException.lease(id));
    KeptLease lease = new KeptLease(client, present, sentAt);
    lease.renewLater(lease.lifetime / 3);
    return lease;
  }

  /// The lease's number.
  public long id() {
    return id;
  }

  /// For writes of keys that end with the lease.
  public Duration timeToLive() {
    return TimeToLive.of(id);
  }

  /// Whether the lease certainly lasts, as far as this machine's clock can tell.
  public synchronized boolean isAlive() {
    return !over && System.nanoTime() < validUntil;
  }

  /// Runs a task, on a thread of its own, if the lease ends although it was not closed.
  public void onLost(Runnable task) {
    synchronized (this) {
      if (!over) {
        listeners.add(task);
        return;
      }
      if (!lost) {
        return;
      }
    }
    OwnedKey.run(task);
  }

  private synchronized void renewed(long sentAt) {
    // Less than the cluster grants: its keys must not end before this knows.
    validUntil = sentAt + lifetime - lifetime / 10;
    // A renewal may wait for its answer for longer than the lease lasts.
    long left = validUntil - System.nanoTime();
    var unused = OwnedKey.TIMER.schedule(this::loseIfOver, left, TimeUnit.NANOSECONDS);
  }

  /// @return whether the lease may have ended, or was closed
  private boolean loseIfOver() {
    synchronized (this) {
      if (over) {
        return true;
      }
      if (System.nanoTime() < validUntil) {
        return false;
      }
    }
    lose("it was not renewed in time");
    return true;
  }

  private void renewLater(long nanos) {
    var unused = OwnedKey.TIMER.schedule(this::renew, nanos, TimeUnit.NANOSECONDS);
  }

  private void renew() {
    if (loseIfOver()) {
      return;
    }
    long sentAt = System.nanoTime();
    OwnedKey.callAsync(
        () -> client.async().lease(new LeaseRequest.Renew(List.of(id))),
        (leases, failure) -> answered(sentAt, leases, failure));
  }

  private void answered(long sentAt, List<LeaseStatus> leases, @Nullable Throwable failure) {
    if (failure instanceof ClosedException) {
      lose("the client was closed");
    } else if (failure != null) {
      renewLater(lifetime / 20);
    } else if (leases.get(0).remaining().isZero()) {
      lose("it has ended");
    } else {
      renewed(sentAt);
      renewLater(lifetime / 3);
    }
  }

  private void lose(String why) {
    List<Runnable> tasks;
    synchronized (this) {
      if (over) {
        return;
      }
      over = true;
      lost = true;
      tasks = List.copyOf(listeners);
    }
    LOG.log(
        System.Logger.Level.WARNING,
        "event=lease-lost lease={0} reason=\"{1}\"",
        Long.toHexString(id),
        why);
    tasks.forEach(OwnedKey::run);
  }

  /// Ends the lease, and removes its keys. If the cluster cannot be reached, they go when its time
  /// is over. Throws no exception.
  @Override
  public void close() {
    synchronized (this) {
      // Also one that counts as lost: a new leader may have given it more time.
      if (closed) {
        return;
      }
      closed = true;
      over = true;
    }
    try {
      client.leases().revoke(id);
    } catch (DEngineException e) {
      LOG.log(System.Logger.Level.DEBUG, "event=left-to-expire lease={0} cause=\"{1}\"", id, e);
    }
  }

  @Override
  public String toString() {
    return "lease " + Long.toHexString(id);
  }
}
