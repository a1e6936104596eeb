package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.RejectedException;
import dengine.embedded.EmbeddedEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Clients of the original ask any node for the leader when they `refresh`, and do not retry a call
/// that this leader rejects.
@Timeout(120)
final class NamedLeaderTest {

  private static final Duration ONE_WAY = Duration.ofMillis(60);

  @TempDir Path directory;

  @Test
  void aFollowerNamesANewLeaderOnlyWhenThatHasCommittedInItsTerm() {
    try (Cluster cluster = Cluster.of(3).start(directory)) {
      long written = cluster.call(client -> client.put("k", "v"));
      cluster.awaitConvergence();
      int old = cluster.awaitLeader();
      int next = old % 3 + 1;
      EmbeddedEngine follower = cluster.engine(next % 3 + 1);
      Set<Integer> all = Set.copyOf(cluster.nodes());
      // The follower learns of the new leader this long before its response lets the leader commit.
      cluster.network().between(all, all, new MemoryNetwork.Condition(false, 0, ONE_WAY, ONE_WAY));

      CompletableFuture<Void> transfer =
          CompletableFuture.runAsync(
              () -> Cluster.await("a transfer", () -> transfer(cluster, next)));
      Cluster.await("the new leader", () -> follower.admin().listMembers().leader() == next);

      assertThat(cluster.engine(next).node().status().commitIndex()).isGreaterThan(written);
      transfer.join();
    }
  }

  /// One attempt. A transfer gives up after an election timeout, which a slow disk can exceed.
  private static boolean transfer(Cluster cluster, int to) {
    int leader = cluster.awaitLeader();
    try {
      if (leader != to) {
        cluster.engine(leader).transferLeadership(to);
      }
      return true;
    } catch (RejectedException late) {
      return false;
    }
  }
}
