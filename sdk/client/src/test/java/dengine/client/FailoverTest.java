package dengine.client;

import static dengine.client.ScriptedCluster.clientOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Bytes;
import dengine.api.KeyValue;
import dengine.api.OutcomeUnknownException;
import dengine.api.ReadPolicy;
import dengine.fixtures.network.LinkMode;
import dengine.fixtures.network.TcpProxy;
import dengine.proto.error.ErrorCode;
import dengine.proto.error.ErrorMetadata;
import dengine.proto.v1.Failure;
import dengine.proto.v1.Reply;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A client whose servers die, hang and return. `TimersTest` checks how soon it reacts.
@Timeout(60)
final class FailoverTest {

  private ScriptedCluster cluster;
  private GrpcClient client;

  @BeforeEach
  void connect() throws Exception {
    cluster = new ScriptedCluster(3);
    client = cluster.connect();
    client.put("k", "v");
    cluster.nodes.values().forEach(node -> node.received.clear());
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void writeInFlightWhenItsServerDiesHasUnknownOutcomeAndIsNotRetried() throws Exception {
    ScriptedServer leader = cluster.node(1);
    leader.behaviour = command -> Reply.newBuilder();
    CompletableFuture<Long> write = client.async().put("k", "w");
    awaitReceived(leader, 1);

    cluster.leader = 2;
    leader.kill();

    assertThatThrownBy(() -> write.get(30, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(OutcomeUnknownException.class);
    assertThat(client.get("k").map(KeyValue::text)).contains("v");
    assertThat(cluster.node(2).received).noneMatch(command -> command.hasPut());
    assertThat(cluster.node(3).received).noneMatch(command -> command.hasPut());
  }

  @Test
  void aWriteThatAServerDidNotBeginBeforeItStoppedIsDoneByAnother() {
    cluster.node(1).endsInGoodOrder = true;
    cluster.leader = 2;

    assertThat(client.put("k", "w")).isEqualTo(2);
  }

  @Test
  void readInFlightWhenItsServerDiesIsServedByAnother() throws Exception {
    ScriptedServer leader = cluster.node(1);
    leader.behaviour = command -> Reply.newBuilder();
    CompletableFuture<Optional<KeyValue>> read = client.async().get(Bytes.of("k"));
    awaitReceived(leader, 1);

    cluster.leader = 2;
    leader.kill();

    assertThat(read.get(30, TimeUnit.SECONDS).map(KeyValue::text)).contains("v");
  }

  @Test
  void callsAfterALeadersDeathGoToTheNextOne() throws Exception {
    cluster.leader = 3;
    cluster.node(1).kill();

    // A read first: a write that meets the connection before its end is noticed would be unknown.
    assertThat(client.get("k")).isPresent();
    assertThat(client.put("k", "w")).isEqualTo(2);
  }

  @Test
  void serversThatWereNotConfiguredAreFoundThroughTheOthers() {
    cluster.hints = false;
    try (GrpcClient other = clientOf(cluster.node(1).address()).connect()) {
      other.put("k", "w");

      cluster.leader = 3;

      assertThat(other.put("k", "x")).isEqualTo(3);
    }
  }

  @Test
  void anUnknownOutcomeSaidByTheServerIsTheCallersDecision() {
    cluster.node(1).behaviour =
        command ->
            Reply.newBuilder()
                .setFailure(
                    Failure.newBuilder()
                        .setCode(ErrorCode.CONNECTION_TIMEOUT)
                        .setMessage("leadership lost"));

    assertThatThrownBy(() -> client.put("k", "w"))
        .isInstanceOf(OutcomeUnknownException.class)
        .hasMessageContaining("leadership lost");
    assertThat(cluster.node(1).received).hasSize(1);
  }

  @Test
  void lastOfSeveralWaitingCallsIsRetriedToo() throws Exception {
    Queue<Long> pauses = new ConcurrentLinkedQueue<>(List.of(300L, 400L));
    cluster.node(1).behaviour =
        command -> {
          Long pause = command.hasPut() ? pauses.poll() : null;
          return pause == null
              ? cluster.node(1).serve(command)
              : ScriptedServer.rejection(
                  ErrorCode.RATE_LIMITED, ErrorMetadata.newBuilder().setRetryAfterMs(pause));
        };

    CompletableFuture<Long> one = client.async().put("k", "w");
    CompletableFuture<Long> other = client.async().put("l", "w");

    assertThat(one.get(30, TimeUnit.SECONDS)).isPositive();
    assertThat(other.get(30, TimeUnit.SECONDS)).isPositive();
  }

  @Test
  void aServerThatReturnsIsReachedAgain() throws Exception {
    cluster.leader = 0;
    for (ScriptedServer node : cluster.nodes.values()) {
      node.kill();
    }
    CompletableFuture<Optional<KeyValue>> read = client.async().get(Bytes.of("k"));
    assertThatThrownBy(() -> read.get(200, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);

    cluster.leader = 2;
    cluster.node(2).start();

    assertThat(read.get(30, TimeUnit.SECONDS)).isPresent();
  }

  @Test
  @Tag("slow")
  void readsLeaveASilentServerAndWritesToItEndUnknown() throws Exception {
    try (TcpProxy proxy = TcpProxy.to(cluster.node(1).port());
        GrpcClient through =
            clientOf(
                    proxy.address()
                        + ","
                        + cluster.node(2).address()
                        + ","
                        + cluster.node(3).address())
                .connect()) {
      cluster.internalAddresses = true;
      through.put("k", "v");
      proxy.mode(new LinkMode.Blackhole());
      CompletableFuture<Long> write = through.async().put("k", "w");
      CompletableFuture<Optional<KeyValue>> read = through.async().get(Bytes.of("k"));
      cluster.leader = 2;

      assertThat(read.get(30, TimeUnit.SECONDS)).isPresent();
      assertThat(through.put("k", "x")).isPositive();
      assertThatThrownBy(() -> write.get(30, TimeUnit.SECONDS))
          .hasCauseInstanceOf(OutcomeUnknownException.class);
    }
  }

  @Test
  void eventualReadsStayWithOneServerAndLeaveItWhenItDies() throws Exception {
    for (int i = 0; i < 20; i++) {
      client.get(Bytes.of("k"), ReadPolicy.EVENTUAL);
    }
    ScriptedServer favourite =
        cluster.nodes.values().stream()
            .filter(n -> !n.received.isEmpty())
            .findFirst()
            .orElseThrow();
    assertThat(favourite.received).hasSize(20);

    favourite.kill();

    assertThat(client.get(Bytes.of("k"), ReadPolicy.EVENTUAL)).isPresent();
  }

  private static void awaitReceived(ScriptedServer node, int number) {
    await().until(() -> node.received.size() >= number);
  }
}
