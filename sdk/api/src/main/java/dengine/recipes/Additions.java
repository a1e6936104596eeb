package dengine.recipes;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.Swap;
import dengine.api.lock.BargingLock;
import dengine.api.scope.HandlerScope;
import dengine.api.scope.RecipeScope;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// The additions to one counter that wait on one client. They are applied in rounds: each reads the
/// counter, and adds all of them in arrival order with one compare-and-swap. A round that loses to
/// another client is repeated immediately, because a pause would let the winner keep winning.
///
/// Any waiting caller starts the next round, which then runs without it, so an interrupt affects
/// only that caller. Thread-safe.
final class Additions {

  /// Guards [#OPEN] and the state of all instances. It is never held during a request.
  private static final BargingLock LOCK = new BargingLock();

  private static final Map<Target, Additions> OPEN = new HashMap<>();

  /// Clients are equal only if they have the same connection, user and deadline.
  private record Target(RecipeScope scope, AsyncClient client, Bytes key) {
    /// Leaves out the client, whose hash code is costly and need not be constant.
    @Override
    public int hashCode() {
      return scope.hashCode() ^ key.hashCode();
    }
  }

  private static final class Addition {
    final long delta;
    final CompletableFuture<Long> result = new CompletableFuture<>();

    /// Whether it is part of a write that is not known to have lost.
    boolean isSent;

    Addition(long delta) {
      this.delta = delta;
    }
  }

  private final Target target;

  /// Those whose callers have not returned.
  private final Set<Addition> waiting = new LinkedHashSet<>();

  /// Completes when the latest round has ended.
  private CompletableFuture<Void> round = CompletableFuture.completedFuture(null);

  private Additions(Target target) {
    this.target = target;
  }

  /// See [DistributedCounter#add].
  static long add(Client client, Bytes key, long delta) {
    HandlerScope.beforeKeyWrite(); // another thread may send the write
    TimeLimit limit = new TimeLimit(client, TimeLimit.NONE);
    TimeLimit.checkInterrupt();
    Target target = new Target(RecipeScope.of(client), RecipeScope.requests(client), key);
    Addition own = new Addition(delta);
    Additions shared = enter(target, own);
    try {
      while (!own.result.isDone()) {
        shared.advance(own, limit);
      }
    } catch (ClusterUnavailableException interrupted) {
      // The interrupt is reported below, once no round can send the addition any more.
    } finally {
      shared.leave(own);
    }
    return TimeLimit.result(own.result);
  }

  private static Additions enter(Target target, Addition own) {
    try (var held = LOCK.hold()) {
      Additions shared = OPEN.computeIfAbsent(target, Additions::new);
      shared.waiting.add(own);
      return shared;
    }
  }

  private void leave(Addition own) {
    boolean isSent;
    try (var held = LOCK.hold()) {
      waiting.remove(own);
      if (waiting.isEmpty()) {
        OPEN.remove(target);
      }
      isSent = own.isSent;
    }
    if (!own.result.isDone()) {
      String message = "interrupted while adding to " + target.key;
      own.result.completeExceptionally(
          isSent
              ? new OutcomeUnknownException(message, new InterruptedException())
              : new ClusterUnavailableException(message, new InterruptedException()));
    }
  }

  /// Starts a round unless one is in flight, and waits for its end.
  private void advance(Addition own, TimeLimit limit) {
    CompletableFuture<Void> latest;
    List<Addition> batch = List.of();
    try (var held = LOCK.hold()) {
      if (round.isDone() && !own.result.isDone()) {
        round = new CompletableFuture<>();
        batch = waiting.stream().filter(each -> !each.result.isDone()).toList();
      }
      latest = round;
    }
    if (!batch.isEmpty()) {
      run(batch, latest);
    }
    if (!own.result.isDone()) {
      limit.join(latest);
    }
  }

  /// The batch is chosen before the read, so no addition is judged by a value older than its call.
  private void run(List<Addition> batch, CompletableFuture<Void> end) {
    KeepAlive.call(
        () -> target.client.get(target.key).thenCompose(current -> swap(batch, current)),
        (succeeded, failure) -> {
          if (failure != null) {
            batch.forEach(each -> each.result.completeExceptionally(failure));
          } else if (!succeeded) {
            try (var held = LOCK.hold()) {
              batch.forEach(each -> each.isSent = false);
            }
          }
          end.complete(null);
        });
  }

  /// @return false if the counter has changed since it was read
  private CompletableFuture<Boolean> swap(List<Addition> batch, Optional<KeyValue> current) {
    long sum = current.map(DistributedCounter::number).orElse(0L);
    List<Runnable> outcomes = new ArrayList<>();
    boolean writes = false;
    try (var held = LOCK.hold()) {
      for (Addition each : batch.stream().filter(waiting::contains).toList()) {
        try {
          long result = Math.addExact(sum, each.delta);
          outcomes.add(() -> each.result.complete(result));
          sum = result;
          each.isSent = true;
          writes = true;
        } catch (ArithmeticException overflow) {
          outcomes.add(() -> each.result.completeExceptionally(overflow));
        }
      }
    }
    CompletableFuture<Boolean> written =
        writes
            ? target
                .client
                .compareAndSwap(target.key, current.map(KeyValue::value), Bytes.of("" + sum))
                .thenApply(Swap::succeeded)
            : CompletableFuture.completedFuture(true);
    return written.thenApply(
        succeeded -> {
          if (succeeded) {
            outcomes.forEach(Runnable::run);
          }
          return succeeded;
        });
  }
}
