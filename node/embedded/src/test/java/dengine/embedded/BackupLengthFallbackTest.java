package dengine.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.Node;
import dengine.engine.spi.SnapshotStore.Snapshot;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// A snapshot that was taken is reported even if the length of its backup stays unknown.
@Timeout(120)
final class BackupLengthFallbackTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @Test
  void aSnapshotThatCannotBeOpenedKeepsTheSizeOfItsFiles(@TempDir Path directory)
      throws InterruptedException {
    try (var engine = EmbeddedEngine.start(directory.resolve("one"));
        var withoutSnapshot = EmbeddedEngine.start(directory.resolve("other"))) {
      engine.waitReady(PATIENCE);
      engine.client().withDeadline(PATIENCE).put("k", "v");
      Node node = engine.node();
      Snapshot taken = node.snapshot().join();

      assertThat(BackupLength.describe(node, taken, PATIENCE.toNanos())).isNotSameAs(taken);
      assertThat(BackupLength.describe(withoutSnapshot.node(), taken, PATIENCE.toNanos()))
          .isSameAs(taken);
      // The other thread may be quick enough, so this is repeated until it is too late once.
      RestartableNodes.eventually(() -> isUnchangedWithoutTime(node, taken));
    }
  }

  @SuppressWarnings("ReferenceEquality") // the two lengths may be equal
  private static boolean isUnchangedWithoutTime(Node node, Snapshot taken) {
    try {
      return BackupLength.describe(node, taken, 0) == taken;
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }
}
