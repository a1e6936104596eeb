package dengine.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.Node;
import dengine.engine.SnapshotOptions;
import dengine.engine.SnapshotPolicy;
import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The background verification of the files that snapshots reuse.
class ScrubTest {

  @TempDir Path directory;

  @Test
  void aPartThatHasBecomeCorruptIsFoundAndWrittenAgain() throws IOException {
    SnapshotOptions onDemand = SnapshotOptions.DEFAULT.withPolicy(SnapshotPolicy.onDemand());
    try (Cluster cluster =
        Cluster.of(1).config(it -> it.withSnapshots(onDemand)).start(directory)) {
      cluster.call(client -> client.put("key", "value"));
      Node node = cluster.engine(1).node();
      node.snapshot().join();
      corruptFirstPart(node);

      cluster.advance(Duration.ofMinutes(61));
      node.snapshot().join(); // writes nothing, but wakes the worker, which then reads the clock

      Cluster.await("a new snapshot", () -> node.snapshotActivity().taken() == 2);
      assertThat(node.snapshotUpkeep().scrubsFailed()).isOne();
      try (SnapshotStore.Reading snapshot = node.openSnapshot()) {
        snapshot.verify(() -> false);
      }
    }
  }

  private static void corruptFirstPart(Node node) throws IOException {
    try (SnapshotStore.Reading snapshot = node.openSnapshot()) {
      SnapshotParts parts = snapshot.parts().orElseThrow();
      SnapshotPart first = parts.list().getFirst();
      byte[] bytes = Files.readAllBytes(parts.file(first));
      bytes[bytes.length / 2] ^= 1;
      Files.write(parts.file(first), bytes, StandardOpenOption.WRITE);
    }
  }
}
