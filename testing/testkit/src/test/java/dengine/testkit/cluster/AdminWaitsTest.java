package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Admin;
import dengine.api.MembershipChangeRefusedException;
import dengine.client.GrpcClient;
import io.grpc.Context;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Administrative calls wait for temporary conditions.
@Timeout(120)
@Tag("slow")
final class AdminWaitsTest {

  private Cluster cluster;
  private Admin admin;
  private int leader;
  private int follower;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster =
        Cluster.of(3)
            .withPorts()
            .config(
                it ->
                    it.withRaft(it.raft().withTiming(Duration.ofSeconds(2), Duration.ofMillis(50))))
            .start(directory);
    leader = cluster.awaitLeader();
    follower = leader % 3 + 1;
    admin = cluster.engine(leader).admin().withDeadline(Duration.ofMinutes(10));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void promoteWaitsForANodeThatHasNotReceivedItsDemotion() throws Exception {
    cluster.isolate(follower);
    admin.demote(follower);

    healOnceWaiting(() -> admin.promote(List.of(follower)));

    assertThat(cluster.engine(leader).node().membership().membership().voters()).hasSize(3);
  }

  @Test
  void aTransferWaitsForATargetThatMissedTheFirstAttempt() throws Exception {
    cluster.isolate(follower);

    healOnceWaiting(() -> admin.transferLeadership(follower));

    assertThat(cluster.awaitLeader()).isEqualTo(follower);
  }

  @Test
  void aConditionThatPersistsIsReportedAsARejection() {
    admin.addLearner(4, "127.0.0.1:1", true);

    assertThatThrownBy(() -> admin.withDeadline(Duration.ofSeconds(2)).promote(List.of(4)))
        .isInstanceOf(MembershipChangeRefusedException.class)
        .hasMessageContaining("node 4 is not responding");
  }

  @Test
  void anImpossibleChangeDoesNotWait() {
    assertThatThrownBy(() -> admin.remove(List.of(1, 2, 3))).hasMessageContaining("no voter");
    assertThatThrownBy(() -> admin.promote(List.of(9))).hasMessageContaining("not a member");
  }

  @Test
  void aChangeStopsWaitingWhenItsRemoteCallerGoesAway() {
    admin.addLearner(4, "127.0.0.1:1", true);
    try (GrpcClient client = GrpcClient.connect(cluster.endpoints())) {
      Admin remote = client.admin().withDeadline(Duration.ofMinutes(1));
      Thread.ofPlatform().daemon().start(new FutureTask<>(() -> remote.promote(List.of(4))));
      Cluster.await("a rejection", () -> isAnyCallIn("pause"));
    }

    Cluster.await("the end of the retries", () -> !isAnyCallIn("retry"));
  }

  /// An application calls us from a handler of its own gRPC server, after that has responded.
  @Test
  void callsIgnoreTheCancelledContextOfTheApplication() throws Exception {
    Context.CancellableContext responded = Context.current().withCancellation();
    responded.close();
    try (GrpcClient client = GrpcClient.connect(cluster.endpoints())) {
      assertThat(responded.call(() -> client.admin().members())).hasSize(3);
    }
    cluster.isolate(follower);
    admin.demote(follower);

    healOnceWaiting(() -> responded.run(() -> admin.promote(List.of(follower))));

    assertThat(cluster.engine(leader).node().membership().membership().voters()).hasSize(3);
  }

  private static boolean isAnyCallIn(String method) {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(
            it -> it.getClassName().endsWith(".AdminRetries") && it.getMethodName().equals(method));
  }

  /// Heals the network after the leader has rejected the call's first attempt.
  private void healOnceWaiting(Runnable call) throws Exception {
    FutureTask<Boolean> task = new FutureTask<>(call, true);
    Thread.ofPlatform().daemon().start(task);
    Cluster.await("a rejection", () -> task.isDone() || isAnyCallIn("pause"));
    cluster.network().heal();
    task.get();
  }
}
