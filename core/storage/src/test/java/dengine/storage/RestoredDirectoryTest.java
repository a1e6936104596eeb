package dengine.storage;

import static dengine.storage.Changes.entries;
import static dengine.storage.Changes.entry;
import static org.assertj.core.api.Assertions.assertThat;

import dengine.engine.spi.MetaStore.Identity;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.storage.NewDirectory.Founding;
import dengine.storage.file.StorageOptions;
import dengine.testkit.storage.SimulatedDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// A restored directory takes the cluster id of its node's settings, once.
final class RestoredDirectoryTest {
  private static final Path DIRECTORY = Path.of("new");
  private static final Founding BY_TOOL = founding(0x7001, 1);
  private static final Founding BY_SETTINGS = founding(0x5e77, 1);

  private final SimulatedDisk disk = new SimulatedDisk();

  private static Founding founding(long cluster, int node) {
    return new Founding(new Identity(cluster, node), 9, Membership.of(node));
  }

  private static StorageOptions on(SimulatedDisk disk) {
    return Changes.SMALL.withDisk(disk);
  }

  @BeforeEach
  void recoverASnapshotAndAnEntry() {
    try (FileStorageEngine engine = Changes.open(Path.of("old"), on(disk))) {
      engine.log().append(List.of(entries(1, entry(1, 1, 10), entry(2, 1, 10))));
      engine.log().force();
      TestSnapshots.take(engine.snapshots(), new Position(1, 1));
    }
    NewDirectory.recover(on(disk), Path.of("old"), DIRECTORY, BY_TOOL);
  }

  @Test
  void aPowerCutAtAnyMomentLosesNothing() {
    for (int point = 0; ; point++) {
      SimulatedDisk failing = disk.copy();
      failing.cutPowerBefore(point);
      try {
        assertThat(NewDirectory.reassign(on(failing), DIRECTORY, BY_SETTINGS)).isTrue();
        assertThat(point).isGreaterThan(20);
        return;
      } catch (SimulatedDisk.PowerCut cut) {
        List<Integer> outcomes = failing.choices();
        var random = new SplittableRandom(point);
        for (int i = 0; i < 8; i++) {
          assertStarts(failing.afterPowerCut(choice -> random.nextInt(outcomes.get(choice))));
        }
      }
    }
  }

  private static void assertStarts(SimulatedDisk left) {
    assertThat(NewDirectory.awaitsMembers(on(left), DIRECTORY)).isTrue();
    NewDirectory.reassign(on(left), DIRECTORY, BY_SETTINGS);

    try (var engine = FileStorageEngine.open(DIRECTORY, BY_SETTINGS.owner(), on(left))) {
      assertThat(engine.snapshots().list()).hasSize(1);
      assertThat(engine.log().read(2, 2, 0).getFirst().payload())
          .isEqualTo(entry(2, 1, 10).payload());
      assertThat(engine.meta().awaitsMembers()).isTrue();
    }
    assertThat(left.list(DIRECTORY.resolve("restore.tmp"))).isEmpty();
  }

  @Test
  void aDirectoryOfAnotherNodeOrOneThatHasBeenUsedKeepsItsId() {
    assertThat(NewDirectory.reassign(on(disk), DIRECTORY, founding(0x5e77, 2))).isFalse();
    try (var engine = FileStorageEngine.open(DIRECTORY, BY_TOOL.owner(), on(disk))) {
      engine.meta().setClusterIdentity(4711);
    }

    assertThat(NewDirectory.reassign(on(disk), DIRECTORY, BY_SETTINGS)).isFalse();
    assertThat(FileStorageEngine.owner(DIRECTORY, on(disk))).contains(BY_TOOL.owner());
  }
}
