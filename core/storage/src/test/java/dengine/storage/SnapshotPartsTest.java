package dengine.storage;

import static dengine.storage.TestParts.add;
import static dengine.storage.TestParts.part;
import static dengine.storage.Workload.DIRECTORY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.engine.spi.SnapshotPart;
import dengine.engine.spi.SnapshotParts;
import dengine.engine.spi.SnapshotStore;
import dengine.engine.spi.SnapshotStore.Reading;
import dengine.engine.spi.SnapshotStore.Snapshot;
import dengine.engine.spi.StorageException;
import dengine.raft.Position;
import dengine.storage.file.Disk;
import dengine.storage.file.StorageOptions;
import dengine.storage.snapshot.BackupWriter;
import dengine.storage.snapshot.SnapshotFile;
import dengine.testkit.storage.SimulatedDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Writing, reading and deleting snapshots that consist of parts.
class SnapshotPartsTest {

  private static final Position FIRST = new Position(5, 1);
  private static final Position SECOND = new Position(9, 1);
  private static final byte[] OLD = TestParts.random(1, 3000);
  private static final byte[] NEW = TestParts.random(2, 3000);

  private final SimulatedDisk disk = new SimulatedDisk();
  private final SnapshotStore store = open(disk);

  private static SnapshotStore open(SimulatedDisk on) {
    return Changes.open(DIRECTORY, Workload.options(on)).snapshots();
  }

  private static void reuse(SnapshotParts.Writer parts, SnapshotPart part) throws IOException {
    parts.add(
        part,
        unused -> {
          throw new AssertionError(part + " was written again");
        });
  }

  @Test
  void aPartIsWrittenOnceAlsoAcrossARestart() {
    TestParts.take(store, FIRST, parts -> add(parts, "a", OLD));
    SnapshotStore restarted = open(disk.afterPowerCut(unused -> 0));

    TestParts.take(restarted, SECOND, parts -> reuse(parts, part("a", OLD)));
    restarted.retain(1);

    assertThat(TestSnapshots.read(restarted, SECOND)).isEqualTo(OLD);
  }

  @Test
  void partsWithTheSameNameAndOtherContentsAreKeptApart() {
    TestParts.take(store, FIRST, parts -> add(parts, "a", OLD));

    TestParts.take(store, SECOND, parts -> add(parts, "a", NEW));

    assertThat(TestSnapshots.read(store, FIRST)).isEqualTo(OLD);
    assertThat(TestSnapshots.read(store, SECOND)).isEqualTo(NEW);
  }

  @Test
  void onlyPartsThatCannotBeReusedCountAsRewritten() {
    Snapshot taken =
        TestParts.take(
            store,
            FIRST,
            parts -> {
              parts.write("records", out -> out.write(new byte[70]));
              add(parts, "a", OLD);
            });

    try (Reading reading = open(disk.afterKill()).open(FIRST)) {
      assertThat(reading.rewrittenBytes()).isEqualTo(70);
      assertThat(reading.snapshot()).isEqualTo(taken);
      assertThat(reading.read(0, Integer.MAX_VALUE)).hasSize((int) taken.bytes());
    }
  }

  @Test
  void thePartsOfADeletedSnapshotStayUntilItsLastReaderIsDone() throws IOException {
    TestParts.take(store, FIRST, parts -> add(parts, "a", OLD));
    Reading reading = store.open(FIRST);
    TestParts.take(store, SECOND, parts -> add(parts, "b", NEW));

    store.retain(1);

    assertThat(reading.stream().readAllBytes()).isEqualTo(OLD);
    reading.close();
    assertThat(TestParts.files(disk)).containsExactly(TestParts.file(part("b", NEW)));
  }

  @Test
  void aSnapshotThatReplacesOneAtTheSamePositionReleasesItsParts() {
    TestParts.take(store, FIRST, parts -> add(parts, "a", OLD));

    TestSnapshots.take(store, FIRST, NEW);

    assertThat(TestParts.files(disk)).isEmpty();
    assertThat(TestSnapshots.read(store, FIRST)).isEqualTo(NEW);
  }

  @Test
  void aFailedSnapshotLeavesNoParts() {
    TestParts.Adding failing =
        parts -> {
          add(parts, "a", OLD);
          parts.write(
              "b",
              out -> {
                throw new IOException("the state machine failed");
              });
        };

    assertThatThrownBy(() -> TestParts.take(store, FIRST, failing))
        .isInstanceOf(UncheckedIOException.class);

    assertThat(TestParts.files(disk)).isEmpty();
    assertThat(store.list()).isEmpty();
  }

  @Test
  void contentThatDoesNotMatchItsPartFailsTheSnapshotEvenIfThatIsIgnored() {
    TestParts.Adding careless =
        parts ->
            assertThatThrownBy(() -> parts.add(part("a", OLD), out -> out.write(NEW)))
                .isInstanceOf(StorageException.Corrupt.class);

    assertThatThrownBy(() -> TestParts.take(store, FIRST, careless))
        .isInstanceOf(IllegalStateException.class);

    assertThat(TestParts.files(disk)).isEmpty();
  }

  @Test
  void whicheverDiskCallFailsTheDirectoryOpensWithCompleteSnapshots() {
    TestParts.take(store, disk, FIRST);
    boolean[] failed = {true};
    for (int failing = 0; failed[0]; failing++) {
      SimulatedDisk copy = disk.afterKill();
      SnapshotStore running = open(copy);
      int target = failing;
      failed[0] = false;
      copy.inject(
          (call, path) -> {
            if (call == target) {
              failed[0] = true;
              throw new IOException("Input/output error");
            }
          });

      try {
        TestParts.take(running, copy, new Position(40, 2));
        running.retain(1);
      } catch (StorageException expected) {
        assertThat(failed[0]).isTrue();
      }

      for (SimulatedDisk left : List.of(copy.afterKill(), copy.afterPowerCut(it -> 0))) {
        SnapshotStore found = open(left);
        assertThat(found.list()).as("call %d fails", target).isNotEmpty();
        for (Snapshot snapshot : found.list()) {
          Position position = snapshot.point().position();
          assertThat(TestSnapshots.read(found, position)).isEqualTo(TestParts.content(position));
        }
      }
    }
  }

  @Test
  void noByteOfACorruptPartIsReturnedAndTheNextSnapshotWritesItAgain() throws IOException {
    TestParts.take(store, FIRST, parts -> add(parts, "a", OLD));
    disk.damage(TestParts.file(part("a", OLD)), 2999, new byte[] {(byte) ~OLD[2999]});

    try (Reading reading = store.open(FIRST);
        InputStream state = reading.stream()) {
      assertThatThrownBy(state::read).isInstanceOf(StorageException.Corrupt.class);
      assertThatThrownBy(state::read).isInstanceOf(StorageException.Corrupt.class);
    }
    TestParts.take(store, SECOND, parts -> add(parts, "a", OLD));

    assertThat(TestSnapshots.read(store, FIRST)).isEqualTo(OLD);
    assertThat(TestSnapshots.read(store, SECOND)).isEqualTo(OLD);
  }

  @Test
  void aCorruptLinkedFileIsNotLinkedAgain() {
    Path table = Path.of("state", "table");
    disk.put(table, OLD.clone());
    TestParts.take(store, FIRST, parts -> parts.link(part("a", OLD), table));
    disk.damage(table, 7, new byte[] {(byte) ~OLD[7]});
    assertThatThrownBy(() -> TestSnapshots.read(store, FIRST))
        .isInstanceOf(StorageException.Corrupt.class);

    assertThatThrownBy(
            () -> TestParts.take(store, SECOND, parts -> parts.link(part("a", OLD), table)))
        .isInstanceOfSatisfying(
            StorageException.Corrupt.class, it -> assertThat(it.file()).isEqualTo(table));
  }

  @Test
  void aNodeDoesNotStartWithoutAPartOfItsNewestSnapshot() {
    TestParts.take(store, FIRST, parts -> add(parts, "a", OLD));
    disk.lose(TestParts.file(part("a", OLD)));

    assertThatThrownBy(() -> open(disk.afterKill()))
        .isInstanceOf(StorageException.Corrupt.class)
        .hasMessageContaining(TestParts.file(part("a", OLD)).getFileName() + " is missing");
  }

  @Test
  void aFailedStartKeepsThePartsOfAManifestThatWasMovedAway() {
    SimulatedDisk own = new SimulatedDisk();
    try (FileStorageEngine engine = Changes.open(DIRECTORY, Workload.options(own))) {
      TestParts.take(engine.snapshots(), FIRST, parts -> add(parts, "a", OLD));
      engine.log().append(List.of(Changes.reset(1, TestSnapshots.point(FIRST))));
      engine.log().force();
    }
    byte[] manifest = own.content(TestSnapshots.file(FIRST));
    own.lose(TestSnapshots.file(FIRST));
    assertThatThrownBy(() -> open(own)).hasMessageContaining("put it back");

    own.put(TestSnapshots.file(FIRST), manifest);

    assertThat(TestSnapshots.read(open(own), FIRST)).isEqualTo(OLD);
  }

  @Test
  void aBackupIsOneFileInTheFormatOfEarlierReleases() throws IOException {
    TestParts.take(store, disk, FIRST);
    ByteArrayOutputStream backup = new ByteArrayOutputStream();

    try (Reading reading = store.open(FIRST)) {
      BackupWriter.write(reading, Changes.OWNER.clusterId(), InputStream::transferTo, backup);
    }

    Path file = Path.of("elsewhere", "backup");
    disk.put(file, backup.toByteArray());
    assertThat(ByteBuffer.wrap(backup.toByteArray()).getInt(8)).as("format").isEqualTo(2);
    try (SnapshotFile saved = SnapshotFile.open(disk, file)) {
      assertThat(saved.parts()).isEmpty();
      assertThat(saved.stream().readAllBytes()).isEqualTo(TestParts.content(FIRST));
    }
  }

  @Test
  void aFormatWithoutAConverterIsNamed() {
    TestParts.take(store, FIRST, "other-7", parts -> add(parts, "a", OLD));

    assertThatThrownBy(() -> TestSnapshots.read(store, FIRST))
        .isInstanceOf(StorageException.ForeignFormat.class)
        .hasMessageContaining("'other-7'");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFileIsLinkedOrElseCopiedAndOutlivesItsSnapshot(boolean links, @TempDir Path directory)
      throws IOException {
    byte[] content = TestParts.random(3, 3 << 20);
    Path table = Files.write(directory.resolve("table"), content);
    SnapshotPart part = part("table", content);
    Disk real =
        InterceptedDisk.of(
            (call, unused, original) -> call.equals("link") && !links ? false : original.call());
    StorageOptions options = Changes.SMALL.withDisk(real);
    var background =
        new StorageOptions(real, options.segmentBytes(), 4096, true, options.wallClock());
    try (FileStorageEngine engine = Changes.open(directory.resolve("data"), background)) {
      TestParts.take(engine.snapshots(), FIRST, parts -> parts.link(part, table));
      Path stored = directory.resolve(TestParts.file(part));
      assertThat(Files.isSameFile(stored, table)).isEqualTo(links);

      TestSnapshots.take(engine.snapshots(), SECOND);
      engine.snapshots().retain(1);

      assertThat(stored).doesNotExist();
      await().until(() -> engine.disposalBytes() == 0);
      assertThat(table).hasBinaryContent(content);
    }
  }
}
