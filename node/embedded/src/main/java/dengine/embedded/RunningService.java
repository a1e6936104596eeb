package dengine.embedded;

import dengine.api.ReadPolicy;
import dengine.api.RejectedException;
import dengine.machine.service.Outcome;
import dengine.machine.service.ServiceEntry;
import dengine.machine.service.ServiceMachine;
import dengine.machine.service.ServiceMonitor;
import dengine.machine.service.ServiceTypes;
import dengine.machine.service.ServiceWorker;
import dengine.machine.session.CallerTable;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A service on a running node, as its local and remote callers use it. It does not refer to the
/// application's [ServiceReplica]. Thread-safe.
record RunningService<S, E>(
    Replica<ServiceMachine<S, E>, ServiceEntry, Outcome> replica,
    ServiceTypes<S, E> types,
    ServiceMonitor activity,
    ServiceWorker worker) {

  /// Checks a command, and makes its log entry.
  ///
  /// @param ticket null for a caller in this process
  /// @throws RejectedException if the service does not know the command, or is full
  ServiceEntry entry(Object command, CallerTable.@Nullable Ticket ticket) {
    types.requireCommand(Objects.requireNonNull(command, "command"));
    activity.requireSpace(command);
    return new ServiceEntry.Call(replica.node().clock().wallMillis(), ticket, command);
  }

  /// Submits a command without blocking or throwing.
  CompletableFuture<Outcome> submit(
      Object command, CallerTable.@Nullable Ticket ticket, Duration deadline) {
    try {
      return replica.submitAsync(entry(command, ticket), deadline);
    } catch (RejectedException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }

  /// Runs a query without blocking or throwing.
  ///
  /// @param remote whether to encode the result
  CompletableFuture<Outcome> query(
      Object query, boolean remote, ReadPolicy policy, Duration deadline) {
    try {
      types.requireQuery(Objects.requireNonNull(query, "query"));
      return replica.readAsync(machine -> machine.query(query, remote), policy, deadline);
    } catch (RejectedException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
  }
}
