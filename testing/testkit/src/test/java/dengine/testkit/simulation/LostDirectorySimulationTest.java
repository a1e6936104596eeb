package dengine.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.engine.Persistence;
import dengine.fixtures.TestSeed;
import dengine.testkit.storage.SimulatedDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Node 3 is down, so a write needs both the leader, node 1, and its follower, node 2. One of them
/// loses its log files.
final class LostDirectorySimulationTest {

  @ParameterizedTest
  @CsvSource({"1, true", "2, true", "1, false", "2, false"})
  void aDeletedLogNeverCountsTowardAQuorum(int victim, boolean syncs) {
    Persistence persistence =
        syncs ? new Persistence.DiskFirst() : new Persistence.MemFirst(Duration.ofSeconds(10));
    var cluster = new AccountCluster(TestSeed.get(), persistence, false);
    cluster.machine(3).crash();
    cluster.machine(victim).process().expectToStop();
    var disk = (SimulatedDisk) cluster.machine(victim).disk().files();
    disk.files().stream().filter(LostDirectorySimulationTest::isLog).forEach(disk::lose);
    AtomicBoolean acknowledged = new AtomicBoolean();

    cluster
        .node(1)
        .propose(
            new byte[] {1},
            Duration.ofSeconds(5),
            (result, failure) -> acknowledged.set(failure == null));

    // The simulator restarts a node that has stopped, and reports that this fails.
    assertThatThrownBy(() -> cluster.run(3000))
        .hasMessageContaining("node " + victim + " cannot open its disk")
        .rootCause()
        .hasMessageContaining("the file is missing");
    assertThat(acknowledged).isFalse();
    assertThat(cluster.node(victim).terminated().exceptionNow())
        .hasMessageContaining("was deleted, moved or replaced while the node was running");
  }

  private static boolean isLog(Path file) {
    return file.toString().endsWith(".seg");
  }
}
