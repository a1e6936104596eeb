package dengine.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.ClusterUnavailableException;
import dengine.api.OutcomeUnknownException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A cluster that was restored from a backup has the old addresses and a new id.
@Timeout(60)
@Tag("slow")
final class RestoredClusterTest {

  private final ScriptedCluster cluster = new ScriptedCluster(2);

  RestoredClusterTest() throws Exception {}

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void clientContinuesWithTheClusterThatReplacedItsOwn() throws Exception {
    assertContinuesAfter(() -> cluster.id = 8);
  }

  @Test
  void clientContinuesWithAReplacementThatHasALeaderButNoIdentity() throws Exception {
    cluster.identity = 99;
    cluster.welcomeNamesLeader = true;

    assertContinuesAfter(() -> cluster.identity = 0);
  }

  private void assertContinuesAfter(Runnable replacement) throws Exception {
    try (GrpcClient client =
        GrpcClient.builder(cluster.endpoints()).deadline(Duration.ofSeconds(30)).connect()) {
      client.put("a", "1");

      cluster.node(1).kill();
      cluster.node(2).kill();
      replacement.run();
      cluster.node(1).start();
      cluster.node(2).start();

      long revision;
      try {
        revision = client.put("a", "2");
      } catch (OutcomeUnknownException sentOnTheOldConnection) {
        // Correct if the client had not seen the disconnect yet: these servers do not deduplicate.
        revision = client.put("a", "2");
      }
      assertThat(revision).isPositive();
    }
  }

  @Test
  void aServerOfAnotherClusterInTheListNeverTakesOver() throws Exception {
    try (ScriptedCluster other = new ScriptedCluster(1)) {
      other.id = 8;
      other.node(1).kill();
      String both = cluster.endpoints() + "," + other.endpoints();
      try (GrpcClient client = GrpcClient.builder(both).deadline(Duration.ofSeconds(5)).connect()) {
        client.withDeadline(Duration.ofSeconds(30)).put("a", "1");
        other.node(1).start();
        cluster.node(1).kill();
        cluster.node(2).kill();

        assertThatThrownBy(() -> client.get("a")).isInstanceOf(ClusterUnavailableException.class);
        assertThat(other.node(1).received).isEmpty();
      }
    }
  }
}
