package dengine.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.NodeState;
import dengine.client.GrpcClient;
import dengine.fixtures.TestPorts;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.fake.FakeNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Listeners that reach a server of a new cluster before that cluster has formed, and so before the
/// client can tell that the old one was replaced.
@Tag("medium")
final class ReplacedClusterTest {

  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final String address = TestPorts.address();
  private FakeNode node;
  private GrpcClient client;

  @BeforeEach
  void connect() {
    node = emptyNode();
    node.clusterIdentity = 11;
    client = GrpcClient.builder(address).deadline(PATIENCE).connect();
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void aMembershipListenerGetsTheLowerIndexesOfTheNewCluster() {
    List<Long> indexes = new CopyOnWriteArrayList<>();
    node.admin.addLearner(4, "h:4", true);
    try (var unused = client.admin().watchMembership(now -> indexes.add(now.index()))) {
      await().atMost(PATIENCE).until(() -> indexes.contains(1L));

      restartWithAnEmptyDisk();
      node.admin.awaitListeners(1);
      node.clusterIdentity = 12;

      await().atMost(PATIENCE).untilAsserted(() -> assertThat(indexes).containsExactly(1L, 0L));
    }
  }

  @Test
  void aLifecycleListenerGetsTheLowerTermsOfTheNewCluster() {
    List<NodeState> states = new CopyOnWriteArrayList<>();
    node.lifecycle.leads(5, 1);
    try (var unused = client.lifecycle().watch(states::add)) {
      await().atMost(PATIENCE).until(() -> states.stream().anyMatch(now -> now.term() == 5));

      restartWithAnEmptyDisk();
      node.lifecycle.awaitListeners(2); // one is the health service's
      node.lifecycle.leads(1, 1);
      node.clusterIdentity = 12;

      await().atMost(PATIENCE).untilAsserted(() -> assertThat(states.getLast().term()).isOne());
      assertThat(states.getLast().phase()).isEqualTo(NodeState.Phase.SERVING);
    }
  }

  private void restartWithAnEmptyDisk() {
    node.close();
    node = emptyNode();
  }

  private FakeNode emptyNode() {
    return new FakeNode(address, 7, 1, ServiceOptions.DEFAULT);
  }
}
