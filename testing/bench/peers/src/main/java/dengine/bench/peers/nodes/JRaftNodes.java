package dengine.bench.peers.nodes;

import com.alipay.remoting.rpc.RpcServer;
import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.util.Endpoint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/// SOFAJRaft with default settings: its log is in RocksDB and synced, nodes talk over TCP, and it
/// takes no snapshots.
final class JRaftNodes implements Nodes {

  private record Reply(Response response) implements Closure {
    /// SOFAJRaft calls this only for a failure: the state machine reports success itself.
    @Override
    public void run(Status status) {
      response.failed(status);
    }
  }

  private static final class CounterMachine extends StateMachineAdapter {
    private final Counter counter;

    CounterMachine(Counter counter) {
      this.counter = counter;
    }

    @Override
    public void onApply(Iterator entries) {
      for (; entries.hasNext(); entries.next()) {
        ByteBuffer command = entries.getData();
        long value = counter.add(command.getLong(command.position()));
        if (entries.done() instanceof Reply(Response response)) {
          response.succeeded(value);
        }
      }
    }
  }

  private final List<Counter> counters = Counter.forEachNode();
  private final List<Node> nodes = new ArrayList<>();
  private Node leader;

  JRaftNodes(Path data) throws IOException {
    this(data, (_, _) -> {});
  }

  /// Passes each node and its server to `started`.
  JRaftNodes(Path data, BiConsumer<Node, BoltRpcServer> started) throws IOException {
    List<PeerId> peers =
        Loopback.freeTcpPorts(COUNT).stream().map(port -> new PeerId(Loopback.HOST, port)).toList();
    for (int i = 0; i < COUNT; i++) {
      Path directory = Files.createDirectory(data.resolve("node-" + i));
      NodeOptions options = new NodeOptions();
      options.setFsm(new CounterMachine(counters.get(i)));
      options.setLogUri(directory.resolve("log").toString());
      options.setRaftMetaUri(directory.resolve("meta").toString());
      options.setInitialConf(new Configuration(peers));
      PeerId self = peers.get(i);
      BoltRpcServer server = server(self);
      nodes.add(new RaftGroupService("peers", self, options, server).start());
      started.accept(nodes.getLast(), server);
    }
    leader = nodes.getFirst();
  }

  /// The server that SOFAJRaft would make itself, except that that one listens on all interfaces.
  private static BoltRpcServer server(PeerId self) {
    BoltRpcServer server = new BoltRpcServer(new RpcServer(self.getIp(), self.getPort(), true));
    RaftRpcServerFactory.addRaftRequestProcessors(server);
    return server;
  }

  @Override
  public boolean findLeader() {
    var found = nodes.stream().filter(Node::isLeader).findAny();
    found.ifPresent(node -> leader = node);
    return found.isPresent();
  }

  Endpoint leaderAddress() {
    return leader.getNodeId().getPeerId().getEndpoint();
  }

  @Override
  public void add(long amount, Response response) {
    add(leader, amount, response);
  }

  static void add(Node node, long amount, Response response) {
    node.apply(new Task(ByteBuffer.wrap(Counter.encode(amount)), new Reply(response)));
  }

  @Override
  public List<Counter> counters() {
    return counters;
  }
}
