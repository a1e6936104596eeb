package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ClusterUnavailableException;
import dengine.api.ClusterVersionException;
import dengine.api.Operation;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.MemberAddress;
import dengine.engine.Node;
import dengine.engine.replica.PeerReport;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.Transport;
import dengine.raft.ClusterVersion;
import dengine.raft.Message;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A cluster in which node 3 looks like a node of an earlier release to the others.
final class OlderMembersTest {

  private static final Transaction TRANSACTION = Transaction.of(Operation.put("a", "1"));

  @TempDir Path directory;
  private final MemoryNetwork network = new MemoryNetwork();
  private final List<EmbeddedEngine> engines = new ArrayList<>();

  private volatile boolean reportsVersion;
  private volatile boolean reportsCapacity;

  @AfterEach
  void stop() {
    engines.forEach(EmbeddedEngine::close);
  }

  @Test
  @Tag("slow")
  void withAMemberOfTheSecondReleaseItsCommandsWorkAndNoVersionIsRecorded() {
    Client client = start(true);

    await()
        .ignoreExceptionsInstanceOf(ClusterUnavailableException.class)
        .until(() -> client.commit(TRANSACTION).succeeded());

    assertThat(engines.getFirst().node().replicas().version()).isEqualTo(ClusterVersion.OLDEST);
  }

  @Test
  @Tag("medium")
  void withAMemberOfTheFirstReleaseNewerCommandsAreRejectedAndKeepUsesTheRemainingTime() {
    Client client = start(false);
    client.put("k", "1", Duration.ofHours(1));

    client.put("k", "2", TimeToLive.KEEP);

    assertThat(engines.getFirst().store().timeLeft(Bytes.of("k"))).isPositive();
    assertThatThrownBy(() -> client.commit(TRANSACTION))
        .isInstanceOf(ClusterVersionException.class)
        .hasMessageContainingAll("cluster version 1.1 is too old", "node 3");
    assertThatThrownBy(() -> client.leases().grant(Duration.ofHours(1)))
        .hasMessageContaining("cluster version 1.1 is too old");
  }

  /// The marker of release 0.2.0 would end a rollback to 0.1.0.
  @Test
  @Tag("slow")
  void anUpgradedMemberThatFallsSilentIsNotTakenForTheSecondRelease() {
    Client client = start(false);
    client.put("k", "1");
    AtomicInteger heard = new AtomicInteger();
    AtomicInteger silent = new AtomicInteger();
    Node node = engines.getFirst().node();
    try (var unused =
        node.watchReplicas(
            status ->
                (status.member(3).orElseThrow().newestVersion().isPresent() ? heard : silent)
                    .incrementAndGet())) {
      reportsVersion = true;
      reportsCapacity = true;
      await().atMost(Cluster.PATIENCE).until(() -> heard.get() >= 3);

      reportsVersion = false;
      silent.set(0);
      await().atMost(Cluster.PATIENCE.multipliedBy(2)).until(() -> silent.get() >= 7);
    }

    assertThatThrownBy(() -> client.commit(TRANSACTION))
        .hasMessageContaining("cluster version 1.1 is too old");
  }

  /// Returns a client of node 1.
  ///
  /// @param withCapacity whether node 3 reports its capacity, as release 0.2.0 was the first to
  private Client start(boolean withCapacity) {
    reportsCapacity = withCapacity;
    List<MemberAddress> members =
        List.of(
            MemberAddress.voter(1, "a:1"),
            MemberAddress.voter(2, "b:1"),
            MemberAddress.voter(3, "c:1"));
    for (int id = 1; id <= 3; id++) {
      EngineConfig config =
          EngineConfig.of(id, members, directory.resolve("n" + id)).withDeadline(Cluster.PATIENCE);
      Transport transport = new Filtered(network.attach(id), id);
      engines.add(EmbeddedEngine.builder(config).transport(transport).autoUpgrade(false).start());
    }
    engines.getFirst().waitReady(Cluster.PATIENCE);
    return engines.getFirst().client().viaLeader();
  }

  /// Drops what node 3 would not send or understand, and keeps it from leading.
  private final class Filtered implements Transport {
    private final Transport inner;
    private final int self;

    Filtered(Transport inner, int self) {
      this.inner = inner;
      this.self = self;
    }

    @Override
    public void start(Receiver receiver) {
      inner.start(
          new Receiver() {
            @Override
            public void received(int from, Message message) {
              receiver.received(from, message);
            }

            @Override
            public void unreachable(int peer) {
              receiver.unreachable(peer);
            }

            @Override
            public void capacity(int peer, Capacity capacity) {
              if (self != 3 && (peer != 3 || reportsCapacity)) {
                receiver.capacity(peer, capacity);
              }
            }
          });
    }

    @Override
    public void send(int to, Message message) {
      boolean isReport = PeerReport.isCarriedBy(message) && (self == 3 || to == 3);
      boolean campaigns = self == 3 && message instanceof Message.AskVote;
      if ((!isReport || reportsVersion) && !campaigns) {
        inner.send(to, message);
      }
    }

    @Override
    public void close() {
      inner.close();
    }
  }
}
