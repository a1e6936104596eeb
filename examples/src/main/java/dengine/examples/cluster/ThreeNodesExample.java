package dengine.examples.cluster;

import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.spi.MemoryBudget;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Three embedded nodes, here in one process. The leader stops, and another node takes over.
final class ThreeNodesExample {

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private ThreeNodesExample() {}

  public static void main(String[] ports) {
    List<MemberAddress> members = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      members.add(MemberAddress.voter(id, "127.0.0.1:" + ports[id - 1]));
    }
    MemoryBudget third = MemoryBudget.wholeHeap().dividedBy(3); // they share one heap
    List<EmbeddedEngine> nodes = new ArrayList<>();
    try {
      for (int id = 1; id <= 3; id++) {
        EngineConfig config = EngineConfig.of(id, members, Path.of("data-" + id));
        nodes.add(EmbeddedEngine.builder(config).memory(third).start());
      }
      EmbeddedEngine first = leader(nodes);
      client(first).put("greeting", "hello");
      first.close();
      nodes.remove(first);

      EmbeddedEngine second = leader(nodes);
      String text = client(second).get("greeting").map(KeyValue::text).orElse("nothing");
      System.out.println(text + " without node " + first.nodeId());
    } finally {
      nodes.forEach(EmbeddedEngine::close);
    }
  }

  /// A client that keeps working if leadership moves to another node.
  private static Client client(EmbeddedEngine node) {
    return node.client().viaLeader().withDeadline(PATIENCE);
  }

  /// Finds the leader. Every node knows which one leads.
  private static EmbeddedEngine leader(List<EmbeddedEngine> nodes) {
    while (true) {
      int leader = nodes.getFirst().waitReady(PATIENCE).id();
      for (EmbeddedEngine node : nodes) {
        if (node.nodeId() == leader && node.isLeader()) {
          return node;
        }
      }
    }
  }
}
