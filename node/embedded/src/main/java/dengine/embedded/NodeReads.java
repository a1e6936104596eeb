package dengine.embedded;

import dengine.api.ClusterUnavailableException;
import dengine.api.DEngineException;
import dengine.api.ReadPolicy;
import dengine.engine.Condition;
import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.engine.ReplicaStatus.State;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs lookups on a node's state once their [ReadPolicy] is satisfied, for the key-value store and
/// for a [Replica] alike. A lookup may run more than once. Any thread.
record NodeReads(Node node, NodeErrors errors) {

  /// On whose behalf a lookup runs.
  interface Reader {
    /// Whether a node that does not lead passes a linearizable read on, or rejects it.
    Route route();

    /// False for a remote caller, which is better served by another node than by waiting for this
    /// one to catch up.
    boolean isApplication();
  }

  /// Runs the lookup on the calling thread.
  <T> T read(Reader reader, ReadPolicy policy, Supplier<T> lookup, Duration deadline) {
    T local = locally(reader, policy, lookup);
    try {
      return local != null ? local : node.read(asksLeader(reader, policy), lookup, deadline);
    } catch (NodeException failure) {
      throw translate(failure, policy);
    }
  }

  /// Runs the lookup on the calling thread if it need not wait. Its exceptions, and the rejection
  /// of an `EVENTUAL` read, are then thrown instead of returned.
  ///
  /// @param where runs the lookup after a wait: a large one must not delay the event loop
  <T> CompletableFuture<T> readAsync(
      Reader reader, ReadPolicy policy, Supplier<T> lookup, Executor where, Duration deadline) {
    T local = locally(reader, policy, lookup);
    if (local != null) {
      return CompletableFuture.completedFuture(local);
    }
    return confirmed(reader, policy, lookup, where, deadline);
  }

  /// Runs the lookup through a scheduler. The policy is checked around the run whose result is
  /// returned, so a read that waited in a queue never relies on a lease from before the wait.
  <T> CompletableFuture<T> readScheduled(
      Reader reader,
      ReadPolicy policy,
      Supplier<T> lookup,
      ReadScheduler scheduler,
      Duration deadline) {
    ScheduledLookup<T> scheduled = new ScheduledLookup<>(lookup, scheduler);
    if (policy == ReadPolicy.LINEARIZABLE) {
      return confirmed(reader, policy, scheduled, scheduled, deadline);
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    var unused =
        scheduler
            .submit(() -> Optional.ofNullable(locally(reader, policy, lookup)))
            .whenComplete(
                (local, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(failure);
                  } else if (local.isPresent()) {
                    result.complete(local.get());
                  } else {
                    Futures.pass(
                        result, () -> confirmed(reader, policy, scheduled, scheduled, deadline));
                  }
                });
    return result;
  }

  private <T> CompletableFuture<T> confirmed(
      Reader reader, ReadPolicy policy, Supplier<T> lookup, Executor where, Duration deadline) {
    // Not a dependent future, which would wrap the failure.
    CompletableFuture<T> result = new CompletableFuture<>();
    var unused =
        node.read(asksLeader(reader, policy), lookup, where, deadline)
            .whenComplete(
                (value, failure) -> {
                  switch (failure) {
                    case null -> result.complete(value);
                    case NodeException refused ->
                        result.completeExceptionally(translate(refused, policy));
                    default -> result.completeExceptionally(failure);
                  }
                });
    return result;
  }

  /// Reads without asking another node, if the policy and this node's state permit that.
  ///
  /// @return null if the read has to be linearizable instead: stronger than requested, never weaker
  private <T> @Nullable T locally(Reader reader, ReadPolicy policy, Supplier<T> lookup) {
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
    return hasRegainedState(node, reader.isApplication()) ? lookup.get() : null;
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

  static boolean isRepairing(Node node) {
    return node.replicas()
        .member(node.id())
        .filter(it -> it.state() == State.REPAIRING)
        .isPresent();
  }

  /// An `EVENTUAL` read works on every node, even if it has to wait for the leader's read index.
  private static boolean asksLeader(Reader reader, ReadPolicy policy) {
    return policy == ReadPolicy.EVENTUAL || reader.route() == Route.VIA_LEADER;
  }

  private DEngineException translate(NodeException failure, ReadPolicy policy) {
    return policy == ReadPolicy.EVENTUAL
        ? errors.ofCatchingUp(failure, node.id())
        : errors.toException(failure);
  }
}
