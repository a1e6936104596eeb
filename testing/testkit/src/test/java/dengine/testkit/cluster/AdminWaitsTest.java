package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Admin;
import dengine.api.MembershipChangeRefusedException;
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

  /// Heals the network after the leader has rejected the call's first attempt.
  private void healOnceWaiting(Runnable call) throws Exception {
    FutureTask<Boolean> task = new FutureTask<>(call, true);
    Thread caller = Thread.ofPlatform().daemon().start(task);
    Cluster.await(
        "a rejection",
        () ->
            task.isDone()
                || Arrays.stream(caller.getStackTrace())
                    .anyMatch(frame -> frame.getMethodName().equals("pause")));
    cluster.network().heal();
    task.get();
  }
}
