package dengine.recipes;

import dengine.api.Condition;
import dengine.api.Condition.Comparison;
import java.util.Optional;

/// What a program holds until it closes it, or loses it: a [DistributedLock], a permit of a
/// [DistributedSemaphore], or the [Leadership] of a group. Any thread may use and close it.
public sealed class Holding implements AutoCloseable permits Leadership {

  final OwnedKey place;

  Holding(OwnedKey place) {
    this.place = place;
  }

  /// A number that grows from each holder of a lock to the next. Pass it to other systems with
  /// every request, and have them refuse a smaller one than they have seen: then a holder that was
  /// paused, and does not know that it has lost the lock, does no harm.
  public long fencingToken() {
    return place.createRevision();
  }

  /// Whether this is still held, as far as this machine's clock can tell.
  public boolean isHeld() {
    return place.isOwned();
  }

  /// Runs a task if this is lost: the process could not reach the cluster for too long, or somebody
  /// deleted the key. The task gets a thread of its own. It does not run after [#close].
  public void onLost(Runnable task) {
    place.whenLost(task);
  }

  /// Why this was lost, in words for a person; empty unless [#onLost] is due.
  public Optional<String> whyLost() {
    return place.whyLost();
  }

  /// True of a transaction as long as this is held. What a program writes to d-engine with this
  /// condition needs no fencing token:
  ///
  /// ```java
  /// client.commit(Transaction.when(held.condition()).then(Operation.put("report", "done")));
  /// ```
  public Condition condition() {
    return Condition.createRevision(place.key(), Comparison.EQUAL, place.createRevision());
  }

  /// Gives this back, and waits until the cluster knows. If it cannot be reached, the next holder
  /// has to wait until the time to live is over. Throws no exception.
  @Override
  public void close() {
    place.giveUp();
  }

  @Override
  public String toString() {
    return place.key()
        + (isHeld() ? " held since " : " lost or closed, held since ")
        + fencingToken();
  }
}
