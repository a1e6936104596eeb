package dengine.embedded.request;

import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.ReadPolicy;
import dengine.engine.Condition;
import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.engine.ReplicaStatus.State;
import dengine.kv.request.Futures;
import dengine.kv.request.RequestContext;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs lookups on a node's state once their [ReadPolicy] is satisfied, for the key-value store and
/// for a `Replica` alike. A lookup may run more than once. Any thread.
public record NodeReads(Node node, NodeErrors errors) {

  /// Runs the lookup on the calling thread.
  <T> T read(RequestContext context, ReadPolicy policy, Supplier<T> lookup) {
    T local = locally(context, policy, lookup);
    try {
      return local != null
          ? local
          : node.read(asksLeader(context, policy), lookup, context.deadline());
    } catch (NodeException failure) {
      throw translate(failure, policy);
    }
  }

  /// Runs the lookup on the calling thread if it need not wait. Its exceptions, and the rejection
  /// of an `EVENTUAL` read, are then thrown instead of returned.
  ///
  /// @param where runs the lookup after a wait: a large one must not delay the event loop
  public <T> CompletableFuture<T> readAsync(
      RequestContext context, ReadPolicy policy, Supplier<T> lookup, Executor where) {
    T local = locally(context, policy, lookup);
    if (local != null) {
      return CompletableFuture.completedFuture(local);
    }
    return confirmed(context, policy, lookup, where);
  }

  /// Runs the lookup through a scheduler. The policy is checked around the run whose result is
  /// returned, so a read that waited in a queue never relies on a lease from before the wait.
  <T> CompletableFuture<T> readScheduled(
      RequestContext context, ReadPolicy policy, Supplier<T> lookup, ReadScheduler scheduler) {
    ScheduledLookup<T> scheduled = new ScheduledLookup<>(lookup, scheduler);
    if (policy == ReadPolicy.LINEARIZABLE) {
      return confirmed(context, policy, scheduled, scheduled);
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    var unused =
        scheduler
            .submit(() -> Optional.ofNullable(locally(context, policy, lookup)))
            .whenComplete(
                (local, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(failure);
                  } else if (local.isPresent()) {
                    result.complete(local.get());
                  } else {
                    Futures.pass(result, () -> confirmed(context, policy, scheduled, scheduled));
                  }
                });
    return result;
  }

  private <T> CompletableFuture<T> confirmed(
      RequestContext context, ReadPolicy policy, Supplier<T> lookup, Executor where) {
    // Not a dependent future, which would wrap the failure.
    CompletableFuture<T> result = new CompletableFuture<>();
    var unused =
        node.read(asksLeader(context, policy), lookup, where, context.deadline())
            .whenComplete(
                (value, failure) -> {
                  switch (failure) {
                    case null -> result.complete(value);
                    case NodeException rejected ->
                        result.completeExceptionally(translate(rejected, policy));
                    default -> result.completeExceptionally(failure);
                  }
                });
    return result;
  }

  /// Reads without asking another node, if the policy and this node's state permit that.
  ///
  /// @return null if the read has to be linearizable instead: stronger than requested, never weaker
  private <T> @Nullable T locally(RequestContext context, ReadPolicy policy, Supplier<T> lookup) {
    // A stopped node's state only gets older. The linearizable read reports why it has stopped.
    if (policy == ReadPolicy.LINEARIZABLE || node.condition().phase() == Condition.Phase.STOPPED) {
      return null;
    }
    if (policy == ReadPolicy.LEASE) {
      // Node.readWithLease would allocate.
      long term = node.leaseTerm();
      T value = term == 0 ? null : lookup.get();
      return value != null && node.stillHasLease(term) ? value : null;
    }
    return hasRegainedState(node, context.isApplication()) ? lookup.get() : null;
  }

  /// Whether the node's state may be used as it is. After a restart, it is older than what the node
  /// has served before.
  ///
  /// @param mayWait whether the caller can wait for the node to catch up
  /// @throws ClusterUnavailableException if the state is being repaired, or is too old for a caller
  ///     that may not wait
  static boolean hasRegainedState(Node node, boolean mayWait) {
    if (node.hasRegainedState()) {
      return true;
    }
    if (isRepairing(node)) {
      throw new ClusterUnavailableException(
          "node " + node.id() + " is repairing its state; use another node");
    }
    if (!mayWait) {
      throw NodeErrors.notCaughtUp(
          node.id(), node.role().leader() == 0 ? "no leader is known" : "it is catching up");
    }
    return false;
  }

  public static boolean isRepairing(Node node) {
    return node.replicas()
        .member(node.id())
        .filter(it -> it.state() == State.REPAIRING)
        .isPresent();
  }

  /// An `EVENTUAL` read works on every node, even if it has to wait for the leader's read index.
  private static boolean asksLeader(RequestContext context, ReadPolicy policy) {
    return policy == ReadPolicy.EVENTUAL || context.viaLeader();
  }

  private DEngineException translate(NodeException failure, ReadPolicy policy) {
    return policy == ReadPolicy.EVENTUAL
        ? errors.ofCatchingUp(failure, node.id())
        : errors.toException(failure);
  }
}
