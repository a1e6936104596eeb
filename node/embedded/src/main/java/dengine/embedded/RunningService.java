package dengine.embedded;

import dengine.api.InvalidRequestException;
import dengine.api.ReadPolicy;
import dengine.api.RejectedException;
import dengine.engine.spi.Clock;
import dengine.machine.service.Outcome;
import dengine.machine.service.ServiceEndpoint;
import dengine.machine.service.ServiceEntry;
import dengine.machine.service.ServiceMachine;
import dengine.machine.service.ServiceMonitor;
import dengine.machine.service.ServiceTypes;
import dengine.machine.service.ServiceWorker;
import dengine.machine.session.CallerTable;
import java.time.Duration;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A service with plain fields on a running node. It does not refer to the application's
/// [ServiceReplica]. Thread-safe.
record RunningService<S, E>(
    Replica<ServiceMachine<S, E>, ServiceEntry, Outcome> replica,
    ServiceTypes<S, E> types,
    ServiceMonitor activity,
    ServiceWorker worker)
    implements ServiceEndpoint<S, E> {

  /// @throws RejectedException if the service does not know the command, or is full
  private void check(Object command) {
    types.requireCommand(Objects.requireNonNull(command, "command"));
    activity.requireSpace(command);
  }

  /// Submits a local caller's command, and waits for its outcome.
  Outcome submitAndWait(Object command, Duration deadline) {
    check(command);
    OptionalLong time = worker.timeOfDay();
    if (time.isPresent()) {
      return replica.submit(new ServiceEntry.Call(time.getAsLong(), null, command), deadline);
    }
    replica.requireMayBlock();
    return LocalCalls.await(submitWhenTimeIsKnown(command, null, deadline), true);
  }

  /// Submits a command without blocking or throwing.
  ///
  /// @param ticket null for a caller in this process
  CompletableFuture<Outcome> submit(
      Object command, CallerTable.@Nullable Ticket ticket, Duration deadline) {
    try {
      check(command);
      OptionalLong time = worker.timeOfDay();
      return time.isPresent()
          ? replica.submitAsync(new ServiceEntry.Call(time.getAsLong(), ticket, command), deadline)
          : submitWhenTimeIsKnown(command, ticket, deadline);
    } catch (RejectedException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  private CompletableFuture<Outcome> submitWhenTimeIsKnown(
      Object command, CallerTable.@Nullable Ticket ticket, Duration deadline) {
    Clock clock = replica.node().clock();
    long due = clock.nanoTime() + Replica.checked(deadline).toNanos();
    return Futures.then(
        worker.awaitTimeOfDay(due),
        time ->
            replica.submitAsync(
                new ServiceEntry.Call(time, ticket, command),
                Duration.ofNanos(Math.max(1, due - clock.nanoTime()))));
  }

  /// Sets the replicated time of day to that of the clocks, and returns it.
  CompletableFuture<Long> resetTimeOfDay(Duration deadline) {
    long due = replica.node().clock().nanoTime() + Replica.checked(deadline).toNanos();
    // After a read, this node knows the cluster's version.
    return Futures.then(
        Futures.then(lastEvent(deadline), unused -> worker.awaitTimeOfDay(due)),
        time -> {
          if (!ServiceEntry.areAllKnownTo(replica.node())) {
            throw new InvalidRequestException(
                "the time of day can only be reset once all members run release 0.5.0 or later");
          }
          var reset = replica.submitAsync(new ServiceEntry.ResetTime(time), deadline);
          return LocalCalls.map(reset, done -> time);
        });
  }

  @Override
  public CompletableFuture<Outcome> submitRemote(
      Object command, byte[] json, CallerTable.@Nullable Ticket ticket, Duration deadline) {
    return submit(command, ticket, deadline);
  }

  @Override
  public CompletableFuture<Outcome> query(
      Object query, boolean remote, ReadPolicy policy, Duration deadline) {
    try {
      types.requireQuery(Objects.requireNonNull(query, "query"));
      return replica.readAsync(machine -> machine.query(query, remote), policy, deadline);
    } catch (RejectedException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  @Override
  public CompletableFuture<Long> lastEvent(Duration deadline) {
    return replica.readAsync(ServiceMachine::lastEvent, ReadPolicy.LINEARIZABLE, deadline);
  }
}
