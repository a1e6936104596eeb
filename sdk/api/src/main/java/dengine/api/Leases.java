package dengine.api;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/// Leases: many keys that end together unless somebody renews them. `client.leases()` has them.
///
/// ```java
/// LeaseStatus lease = client.leases().grant(Duration.ofSeconds(10));
/// client.put("/workers/7", "busy", TimeToLive.of(lease.id()));
/// client.put("/workers/7/port", "8080", TimeToLive.of(lease.id()));
/// ```
///
/// Once the lease has not been renewed for its time to live, all its keys are removed at one
/// revision. Writing a key with another time to live, or none, takes it out of its lease. Time is
/// the cluster's, see [Client#put(Bytes, Bytes, Duration)]; a new leader gives every lease its full
/// time again, so that no election costs anybody a lease.
///
/// [dengine.recipes.KeptLease] renews a lease by itself. Safe for any number of threads.
public final class Leases {

  private final AsyncClient client;

  /// The leases of this client's cluster.
  public Leases(AsyncClient client) {
    this.client = client;
  }

  /// Begins a lease.
  public LeaseStatus grant(Duration timeToLive) {
    return grant(0, timeToLive);
  }

  /// Begins a lease with a number that the caller chooses. Unlike [#grant(Duration)], it is not
  /// sent again if its answer is lost.
  ///
  /// @param id above 0
  /// @throws InvalidRequestException if there is such a lease already
  public LeaseStatus grant(long id, Duration timeToLive) {
    return ask(new LeaseRequest.Grant(id, timeToLive)).get(0);
  }

  /// Gives a lease its full time again.
  ///
  /// @throws NotFoundException if it has ended
  public void renew(long id) {
    if (ask(new LeaseRequest.Renew(List.of(id))).get(0).remaining().isZero()) {
      throw NotFoundException.lease(id);
    }
  }

  /// Ends a lease, and removes its keys.
  ///
  /// @throws NotFoundException if it has ended already
  public void revoke(long id) {
    var unused = ask(new LeaseRequest.Revoke(id));
  }

  /// The lease with those of its keys that the caller may read; empty if it has ended.
  public Optional<LeaseStatus> status(long id) {
    return ask(new LeaseRequest.Inspect(id)).stream().findFirst();
  }

  /// All leases, in ascending order of their numbers and without their keys.
  public List<LeaseStatus> list() {
    return ask(new LeaseRequest.ListAll());
  }

  private List<LeaseStatus> ask(LeaseRequest request) {
    try {
      return client.lease(request).join();
    } catch (CompletionException failure) {
      if (failure.getCause() instanceof DEngineException known) {
        throw known;
      }
      throw failure;
    }
  }
}
