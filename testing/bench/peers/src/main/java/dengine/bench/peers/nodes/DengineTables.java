package dengine.bench.peers.nodes;

import dengine.api.ReadPolicy;
import dengine.bench.peers.nodes.DengineRemote.Add;
import dengine.bench.peers.nodes.DengineRemote.Value;
import dengine.client.ReplicaClient;
import dengine.embedded.EmbeddedEngine;
import dengine.machine.Cell;
import dengine.machine.Service;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Like [DengineRemote], with the counter in a [Cell].
final class DengineTables implements Nodes {

  record Total(Cell<Long> value) {}

  private static final Service<Total, Void> SERVICE =
      Service.transactional("counter", Total.class)
          .command(Add.class, (total, add, _) -> total.value.update(0L, it -> it + add.amount()))
          .query(Value.class, (total, _) -> total.value.get().orElse(0L));

  private final List<EmbeddedEngine> engines = new ArrayList<>();
  private final ReplicaClient<Void> client;

  DengineTables(Path data) {
    List<String> addresses = Loopback.freeTcpPorts(COUNT).stream().map(Loopback::address).toList();
    for (int id = 1; id <= COUNT; id++) {
      var config = DengineRemote.config(id, addresses, data).build();
      engines.add(EmbeddedEngine.builder(config).service(SERVICE).start());
    }
    client = ReplicaClient.connect(String.join(",", addresses));
  }

  @Override
  public boolean findLeader() {
    return engines.stream().anyMatch(EmbeddedEngine::isLeader);
  }

  @Override
  public void add(long amount, Response response) {
    response.expect(client.submitAsync(new Add(amount)), Long::longValue);
  }

  @Override
  public List<Counter> counters() {
    List<Counter> counters = Counter.forEachNode();
    for (int i = 0; i < COUNT; i++) {
      counters
          .get(i)
          .restore(engines.get(i).service(SERVICE).query(new Value(), ReadPolicy.EVENTUAL));
    }
    return counters;
  }
}
