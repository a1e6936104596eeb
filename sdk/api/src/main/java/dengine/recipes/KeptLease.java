package dengine.recipes;

import dengine.api.AsyncClient;
import dengine.api.Client;
import dengine.api.LeaseRequest;
import dengine.api.LeaseStatus;
import dengine.api.NotFoundException;
import dengine.api.TimeToLive;
import dengine.api.scope.RecipeScope;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// A lease with automatic keepalive, renewed until it is closed. Use it for keys that show that a
/// process is alive.
///
/// ```java
/// try (KeptLease alive = KeptLease.begin(client, Duration.ofSeconds(10))) {
///   client.put("/workers/7", "busy", alive.timeToLive());
///   …
/// } // the key is gone
/// ```
///
/// Thread-safe.
public final class KeptLease implements AutoCloseable {

  private final long id;
  private final KeepAlive renewals;

  private KeptLease(Client client, LeaseStatus granted, long sentAt) {
    this.id = granted.id();
    this.renewals = new Renewals(client, granted.timeToLive());
    renewals.register();
    renewals.renewed(sentAt);
  }

  /// Grants a lease and keeps it alive.
  ///
  /// @param timeToLive how long the keys outlive a process that has crashed or is cut off
  public static KeptLease begin(Client client, Duration timeToLive) {
    long sentAt = RecipeScope.of(client).scheduler().nanoTime();
    return new KeptLease(client, client.leases().grant(timeToLive), sentAt);
  }

  /// Keeps an existing lease alive. Closing the result revokes the lease.
  ///
  /// @throws NotFoundException if the lease has expired or was revoked
  public static KeptLease of(Client client, long id) {
    long sentAt = RecipeScope.of(client).scheduler().nanoTime();
    client.leases().renew(id);
    LeaseStatus current = client.leases().status(id).orElseThrow(() -> NotFoundException.lease(id));
    return new KeptLease(client, current, sentAt);
  }

  /// The lease id.
  public long id() {
    return id;
  }

  /// Returns the special TTL that attaches a written key to this lease.
  public Duration timeToLive() {
    return TimeToLive.of(id);
  }

  /// Whether the lease is known to be valid, according to this machine's clock.
  public boolean isAlive() {
    return renewals.isValid();
  }

  /// Runs a task on its own thread if the lease is lost: the cluster was unreachable for too long,
  /// the client was closed, or a renewal found the lease revoked.
  public void onLost(Runnable task) {
    renewals.onLost(task);
  }

  /// Revokes the lease, which removes its keys. Waits like [Holding#close], so not at all if the
  /// lease is already lost. Never throws.
  @Override
  public void close() {
    renewals.close();
  }

  @Override
  public String toString() {
    return "lease " + Long.toHexString(id);
  }

  private final class Renewals extends KeepAlive {

    Renewals(Client client, Duration ttl) {
      super(client, ttl);
    }

    @Override
    CompletableFuture<Boolean> renew(AsyncClient via) {
      return via.lease(new LeaseRequest.Renew(List.of(id)))
          .thenApply(
              leases -> {
                boolean exists = !leases.get(0).remaining().isZero();
                if (!exists) {
                  lose("the lease expired or was revoked");
                }
                return exists;
              });
    }

    /// A process may restart and resume the same lease.
    @Override
    public boolean outlivesClient() {
      return !isReleased();
    }

    @Override
    CompletableFuture<?> remove() {
      return RecipeScope.requests(client).lease(new LeaseRequest.Revoke(id));
    }

    @Override
    String lossEvent() {
      return "event=lease-lost";
    }

    @Override
    String logField() {
      return "lease=" + Long.toHexString(id);
    }
  }
}
