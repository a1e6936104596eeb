package dengine.bench.peers.nodes;

import dengine.api.AsyncClient;
import dengine.api.Bytes;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.Persistence;
import dengine.testkit.cluster.MemoryNetwork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/// d-engine, with its key-value store as the state machine.
final class DengineNodes implements Nodes {

  private static final Bytes VALUE = Bytes.wrap(Writes.VALUE);

  private final List<EmbeddedEngine> engines = new ArrayList<>();
  private AsyncClient leader;

  private DengineNodes(Path data, Function<EngineConfig, EmbeddedEngine> start) throws IOException {
    List<MemberAddress> members = new ArrayList<>();
    for (int port : Loopback.freeTcpPorts(COUNT)) {
      members.add(MemberAddress.voter(members.size() + 1, Loopback.address(port)));
    }
    for (int id = 1; id <= COUNT; id++) {
      engines.add(start.apply(EngineConfig.of(id, members, data.resolve("node-" + id))));
    }
    leader = engines.getFirst().client().async();
  }

  /// With default settings: every write is synced, and nodes talk over TCP.
  static Nodes durable(Path data) throws IOException {
    return new DengineNodes(data, EmbeddedEngine::start);
  }

  /// As near to MicroRaft without a store as settings go. An entry is acknowledged without a sync,
  /// and messages go from node to node as objects, through a queue and a virtual thread per link.
  ///
  /// Unlike MicroRaft, each node still encodes and checksums every entry, writes it to its log file
  /// before it acknowledges it, and writes its snapshots to files. It still syncs term and vote,
  /// snapshots, and the log: when a file is full, for snapshots and compaction, and once a minute.
  static Nodes withoutSyncsAndSockets(Path data) throws IOException {
    MemoryNetwork network = new MemoryNetwork();
    Persistence unsynced = new Persistence.MemFirst(Duration.ofMinutes(1));
    return new DengineNodes(
        data,
        config ->
            EmbeddedEngine.builder(config.withPersistence(unsynced))
                .transport(network.attach(config.nodeId()))
                .start());
  }

  @Override
  public boolean findLeader() {
    var found = engines.stream().filter(EmbeddedEngine::isLeader).findAny();
    found.ifPresent(engine -> leader = engine.client().async());
    return found.isPresent();
  }

  @Override
  public void put(byte[] key, Answers answers) {
    answers.expect(leader.put(Bytes.wrap(key), VALUE));
  }

  @Override
  public List<Long> applied() {
    return engines.stream().map(engine -> engine.node().appliedIndex()).toList();
  }
}
