package dengine.bench.peers.nodes;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.client.RaftClient;

/// [RatisNodes] behind the asynchronous API of one `RaftClient`.
final class RatisRemote implements Nodes {

  private final RatisNodes nodes;
  private final RaftClient client;

  RatisRemote(Path data) throws IOException {
    nodes = new RatisNodes(data);
    client = nodes.newClient();
  }

  @Override
  public boolean findLeader() {
    return nodes.findLeader();
  }

  @Override
  public void add(long amount, Response response) {
    RatisNodes.expect(client.async().send(RatisNodes.message(amount)), response);
  }

  @Override
  public List<Counter> counters() {
    return nodes.counters();
  }
}
