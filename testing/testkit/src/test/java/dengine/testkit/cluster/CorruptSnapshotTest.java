package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.ReadPolicy;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotPolicy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a snapshot that becomes corrupt while its node runs. The simulator found (seed 1000242,
/// with expiring keys in every seed) that a leader stalled if its only reachable follower needed
/// that snapshot. Nothing could commit without the follower, so no new snapshot was taken.
@Timeout(120)
@Tag("slow")
class CorruptSnapshotTest {

  @TempDir Path directory;

  /// @param suffix which file is corrupted: the manifest, which is verified when the snapshot is
  ///     opened, or a part, which is verified only when it is read
  @ParameterizedTest
  @ValueSource(strings = {".snap", "-records.dat"})
  void aLeaderWritesItAgainForTheOneWithoutWhomNothingIsCommitted(String suffix)
      throws IOException {
    SnapshotOptions options =
        SnapshotOptions.DEFAULT.withPolicy(SnapshotPolicy.onDemand()).withRetention(1, 0, 0);
    try (Cluster cluster = Cluster.of(3).config(it -> it.withSnapshots(options)).start(directory)) {
      int leader = cluster.awaitLeader();
      int behind = leader % 3 + 1;
      int other = 6 - leader - behind;
      cluster.stop(behind);
      for (int i = 0; i < 100; i++) {
        int number = i;
        cluster.call(client -> client.put("k" + number, "v".repeat(50)));
      }
      cluster.awaitConvergence();
      assertThat(cluster.leader()).contains(leader);
      cluster.engine(leader).admin().createSnapshot();
      corrupt(leader, suffix);

      cluster
          .network()
          .between(Set.of(other), Set.of(leader, behind), MemoryNetwork.Condition.BLOCKED);
      cluster.start(behind);
      cluster.call(client -> client.put("after", "x"));

      Client late = cluster.engine(behind).client();
      Cluster.await("k99", () -> late.get(Bytes.of("k99"), ReadPolicy.EVENTUAL).isPresent());
    }
  }

  private void corrupt(int node, String suffix) throws IOException {
    Path snapshot;
    try (Stream<Path> files = Files.list(directory.resolve("node-" + node))) {
      snapshot = files.filter(file -> file.toString().endsWith(suffix)).findFirst().orElseThrow();
    }
    try (FileChannel file =
        FileChannel.open(snapshot, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      long at = file.size() - 10;
      file.read(one, at);
      file.write(ByteBuffer.wrap(new byte[] {(byte) ~one.get(0)}), at);
    }
  }
}
