package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Client;
import dengine.api.KeyValue;
import dengine.api.Scan;
import dengine.client.GrpcClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests linearizable reads that followers serve.
@Timeout(120)
@Tag("slow")
final class SpreadReadsTest {

  @TempDir Path directory;

  @Test
  void followersFindTheLatestWriteAndOneThatIsCutOffIsLeftOut() {
    try (Cluster cluster = Cluster.of(3).withPorts().start(directory);
        Client client =
            GrpcClient.builder(cluster.endpoints())
                .deadline(Cluster.PATIENCE)
                .spreadReads()
                .connect()) {
      readOwnWrites(client);
      int cut = cluster.awaitLeader() % 3 + 1;
      var follower = cluster.engine(cut).client();
      long before = follower.failedCalls().unavailable();

      cluster.isolate(cut);

      Cluster.await(
          "a read that the follower has tried to serve",
          () -> {
            readOwnWrites(client);
            return follower.failedCalls().unavailable() > before;
          });
    }
  }

  private static void readOwnWrites(Client client) {
    for (int i = 0; i < 20; i++) {
      long revision = client.put("k", "v");
      assertThat(client.get("k").map(KeyValue::modRevision)).contains(revision);
      assertThat(client.scan(Scan.prefix("k")).revision()).isGreaterThanOrEqualTo(revision);
    }
  }
}
