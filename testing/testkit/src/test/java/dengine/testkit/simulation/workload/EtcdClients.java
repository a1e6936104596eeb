package dengine.testkit.simulation.workload;

import dengine.testkit.simulation.Violation;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.machine.SimulatedMachine;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Sends unary calls to random nodes over simulated connections.
final class EtcdClients {

  final ClientHost host;
  long successes;
  long unknown;
  private final SimulatedCluster cluster;
  private final Map<Integer, Channel> channels = new TreeMap<>();

  EtcdClients(SimulatedCluster cluster) {
    this.cluster = cluster;
    this.host = new ClientHost(cluster);
  }

  /// Up to four election timeouts. Short times are about as likely as long ones.
  long randomTime() {
    return 1
        + cluster
            .random()
            .nextLong((4 * cluster.parameters().electionTimeout()) >> cluster.random().nextInt(8));
  }

  void later(Runnable step) {
    cluster.scheduler().in(randomTime(), step);
  }

  void check(boolean holds, String violation) {
    if (!holds) {
      throw cluster.checker().violated(new Violation(violation));
    }
  }

  <Q, R> void call(
      MethodDescriptor<Q, R> method, Q request, Consumer<R> succeeded, Consumer<Status> failed) {
    call(method, request, 2 * cluster.parameters().electionTimeout(), succeeded, failed);
  }

  /// Runs exactly one of the two callbacks, and cancels the call after the timeout.
  <Q, R> void call(
      MethodDescriptor<Q, R> method,
      Q request,
      long timeout,
      Consumer<R> succeeded,
      Consumer<Status> failed) {
    ClientCall<Q, R> call = anyChannel().newCall(method, CallOptions.DEFAULT);
    var listener =
        new ClientCall.Listener<R>() {
          private boolean ended;

          @Override
          public void onMessage(R response) {
            if (!ended) {
              ended = true;
              successes++;
              succeeded.accept(response);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            check(status.getCode() != Status.Code.INTERNAL, "a call failed with " + status);
            if (!ended) {
              ended = true;
              unknown++;
              failed.accept(status);
            }
          }
        };
    call.start(listener, new Metadata());
    call.sendMessage(request);
    call.halfClose();
    cluster
        .scheduler()
        .in(
            timeout,
            () -> {
              call.cancel(null, null);
              listener.onClose(Status.DEADLINE_EXCEEDED, new Metadata());
            });
  }

  private Channel anyChannel() {
    SimulatedMachine machine = cluster.anyone(cluster.random());
    if (!channels.containsKey(machine.id())) {
      host.dial(
          machine.address(),
          0,
          channel -> channels.put(machine.id(), channel),
          why -> check(false, why));
    }
    return Objects.requireNonNull(channels.get(machine.id()));
  }
}
