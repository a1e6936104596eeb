package dengine.bench.peers.nodes;

import io.microraft.Ordered;
import io.microraft.RaftEndpoint;
import io.microraft.RaftNode;
import io.microraft.model.impl.DefaultRaftModelFactory;
import io.microraft.model.message.RaftMessage;
import io.microraft.persistence.NopRaftStore;
import io.microraft.persistence.RaftStore;
import io.microraft.statemachine.StateMachine;
import io.microraft.store.sqlite.RaftSqliteStore;
import io.microraft.transport.Transport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// MicroRaft with default settings. It brings no network: messages go from node to node as objects.
final class MicroRaftNodes implements Nodes {

  private record Endpoint(int index) implements RaftEndpoint {
    @Override
    public Object getId() {
      return index;
    }
  }

  private record DirectTransport(List<RaftNode> nodes) implements Transport {
    @Override
    public void send(RaftEndpoint to, RaftMessage message) {
      nodes.get(((Endpoint) to).index()).handle(message);
    }

    @Override
    public boolean isReachable(RaftEndpoint endpoint) {
      return true;
    }
  }

  private record CounterMachine(Counter counter) implements StateMachine {
    @Override
    public @Nullable Object runOperation(long index, Object operation) {
      return operation instanceof byte[] command ? counter.add(Counter.decode(command)) : null;
    }

    @Override
    public void takeSnapshot(long index, Consumer<Object> chunks) {
      chunks.accept(counter.value());
    }

    @Override
    public void installSnapshot(long index, List<Object> chunks) {
      counter.restore((Long) chunks.getFirst());
    }

    @Override
    public Object getNewTermOperation() {
      return "new term";
    }
  }

  private final List<Counter> counters = Counter.forEachNode();
  private final List<RaftNode> nodes = new ArrayList<>();
  private RaftNode leader;

  private MicroRaftNodes(IntFunction<RaftStore> stores) {
    List<RaftEndpoint> members =
        IntStream.range(0, COUNT).<RaftEndpoint>mapToObj(Endpoint::new).toList();
    for (int i = 0; i < COUNT; i++) {
      nodes.add(
          RaftNode.newBuilder()
              .setGroupId("peers")
              .setLocalEndpoint(members.get(i))
              .setInitialGroupMembers(members)
              .setTransport(new DirectTransport(nodes))
              .setStateMachine(new CounterMachine(counters.get(i)))
              .setStore(stores.apply(i))
              .build());
    }
    nodes.forEach(node -> node.start().join());
    leader = nodes.getFirst();
  }

  /// Without a store: log and snapshots are objects on the heap, which the nodes share.
  static Nodes inMemory() {
    return new MicroRaftNodes(_ -> new NopRaftStore());
  }

  /// With the store that MicroRaft publishes, which syncs each of its transactions.
  static Nodes onSqlite(Path data) {
    return new MicroRaftNodes(
        i ->
            RaftSqliteStore.create(
                data.resolve("node-" + i + ".db").toFile(),
                new DefaultRaftModelFactory(),
                new MicroRaftSerializer()));
  }

  @Override
  public boolean findLeader() {
    var found =
        nodes.stream()
            .filter(node -> node.getLocalEndpoint().equals(node.getTerm().getLeaderEndpoint()))
            .findAny();
    found.ifPresent(node -> leader = node);
    return found.isPresent();
  }

  @Override
  public void add(long amount, Response response) {
    response.expect(leader.<Long>replicate(Counter.encode(amount)), Ordered::getResult);
  }

  @Override
  public List<Counter> counters() {
    return counters;
  }
}
