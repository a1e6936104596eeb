package dengine.embedded;

import dengine.engine.spi.Capacity;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.Transport;
import dengine.fixtures.TestPorts;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.raft.Message;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/// Three replicas in one JVM, over real sockets. A test can observe and drop their messages, and
/// pause their clock.
final class FilteredCluster implements AutoCloseable {
  static final Duration LONG = Duration.ofMinutes(1);

  /// Decides whether a message is delivered. Called on the network's threads.
  interface Filter {
    boolean passes(int from, int to, Message message);
  }

  final PausableClock clock = new PausableClock();
  volatile Filter filter = (unused, ignored, unused2) -> true;
  private final List<Replica<WordList, String, Integer>> replicas = new ArrayList<>();

  /// @param machines creates a state machine for the node with the given id
  void start(Path directory, IntFunction<WordList> machines) throws IOException {
    List<MemberAddress> members =
        IntStream.rangeClosed(1, 3)
            .mapToObj(id -> MemberAddress.voter(id, TestPorts.address()))
            .toList();
    MemoryBudget third = MemoryBudget.wholeHeap().dividedBy(3);
    for (MemberAddress member : members) {
      int id = member.id();
      var config = EngineConfig.of(id, members, directory.resolve("node-" + id)).withDeadline(LONG);
      var options = TransportOptions.of(member.address(), config.effectiveClusterId(), id);
      GrpcTransport port = GrpcTransport.listen(options, PeerSecurity.OFF, third);
      members.stream()
          .filter(peer -> peer.id() != id)
          .forEach(peer -> port.peer(peer.id(), peer.address()));
      replicas.add(
          Replica.builder(config, () -> machines.apply(id))
              .transport(filtered(port, id))
              .clock(clock)
              .memory(third)
              .start());
    }
    replicas.forEach(replica -> replica.waitReady(LONG));
  }

  private Transport filtered(Transport port, int id) {
    return (Transport)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Transport.class},
            (unused, method, arguments) ->
                method.getName().equals("start")
                    ? method.invoke(port, filtered((Transport.Receiver) arguments[0], id))
                    : method.invoke(port, arguments));
  }

  private Transport.Receiver filtered(Transport.Receiver node, int id) {
    return new Transport.Receiver() {
      @Override
      public void received(int from, Message message) {
        if (filter.passes(from, id, message)) {
          node.received(from, message);
        }
      }

      @Override
      public void unreachable(int peer) {
        node.unreachable(peer);
      }

      @Override
      public void capacity(int peer, Capacity capacity) {
        node.capacity(peer, capacity);
      }
    };
  }

  Replica<WordList, String, Integer> node(int id) {
    return replicas.get(id - 1);
  }

  List<Replica<WordList, String, Integer>> nodes() {
    return List.copyOf(replicas);
  }

  @Override
  public void close() {
    clock.resume();
    replicas.forEach(Replica::close);
  }
}
