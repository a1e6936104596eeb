package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.api.WatchOptions;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.StateMachine.View;
import dengine.engine.spi.StorageException;
import dengine.engine.testing.SteppedExecution;
import dengine.kv.KeyValueStore;
import dengine.kv.Snapshots;
import dengine.kv.TestBatch;
import dengine.kv.VersionHistory;
import dengine.kv.access.AccessRules;
import dengine.kv.access.GuardedStore;
import dengine.kv.command.Command;
import dengine.kv.dispatch.Watched;
import dengine.kv.dispatch.Watches;
import dengine.kv.history.ChangeLog;
import dengine.kv.history.Position;
import dengine.kv.memory.KvStore;
import dengine.kv.rows.RowSpace;
import dengine.kv.rows.RowView;
import dengine.kv.watch.WatchLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Detection and repair of a corrupt database.
class RepairTest {

  private static final int KEYS = 100;
  private static final Bytes VALUE = Bytes.of("v");

  @TempDir Path directory;
  private final KvStore healthy = new KvStore();
  private final List<Throwable> reports = new ArrayList<>();

  /// Leaves one file of many blocks.
  @BeforeEach
  void fill() {
    Random random = new Random(1);
    TestBatch batch = new TestBatch(1);
    for (int i = 0; i < KEYS; i++) {
      byte[] value = new byte[1000];
      random.nextBytes(value);
      batch.add(new Command.Put(key(i), Bytes.wrap(value)).encode());
    }
    healthy.apply(batch);
    try (RocksStore store = open()) {
      store.apply(batch);
    }
  }

  @Test
  void corruptionFoundByApplyIsReportedAndRepairedByARestore() throws IOException {
    flipBit(Family.RECORDS, 0.5);
    try (RocksStore store = open()) {
      Throwable failure = failToOverwriteAll(store);
      assertThat(reports).containsExactly(failure);
      assertThat(store.revision()).isEqualTo(KEYS);
      assertThat(store.digest()).isPresent();
      assertThat(store.capacity().usedBytes()).isPositive();
      assertThat(store.nextDeadline()).isEqualTo(Long.MAX_VALUE);

      repair(store);
      TestBatch.apply(store, new Command.Delete(key(1)));
      TestBatch.apply(healthy, new Command.Delete(key(1)));

      assertThat(Snapshots.take(store)).isEqualTo(Snapshots.take(healthy));
    }
    try (RocksStore store = open()) {
      assertThat(store.digest()).isEqualTo(healthy.digest());
    }
    assertThat(directory.resolve("corrupt")).isDirectoryContaining("glob:**.sst");
    assertThat(directory.resolve("state-1")).doesNotExist();
  }

  /// Any other kind of [StorageException] would make a service stop the node.
  @Test
  void corruptionFoundByAServiceIsReportedForARepair() throws IOException {
    flipBit(Family.RECORDS, 0.5);
    try (RocksStore store = open();
        RowView rows = store.rows()) {
      byte[] end = RowSpace.MARKER.unsafeArray();

      assertThatThrownBy(() -> rows.visit(key(0).unsafeArray(), end, false, (key, value) -> true))
          .isInstanceOf(StorageException.Corrupt.class);
      assertThat(reports).hasSize(1);
    }
  }

  @Test
  void aCorruptHistoryIsReportedWhenAWatchReadsIt() throws Exception {
    try (RocksStore store = open()) {
      store.keepHistory(new VersionHistory(VersionHistory.Bounds.DEFAULT));
      store.history().switchOn();
      store.setVersion(VersionHistory.DURABLE_VERSION);
      store.apply(TestBatch.after(store, new Command.Delete(key(1)), new Command.Delete(key(2))));
    }
    putRaw(ByteBuffer.allocate(13).put((byte) 6).putLong(KEYS + 2).array(), new byte[3]);

    try (RocksStore store = open()) {
      ChangeLog log = store.history().current().log();

      assertThatThrownBy(() -> log.scan(Position.startOf(KEYS), unused -> true))
          .hasMessageContaining("history")
          .isIn(reports);
    }
  }

  @Test
  void changesOfAFailedBatchReachNeitherWatchesNorHistory() throws IOException {
    flipBit(Family.RECORDS, 0.5);
    SteppedExecution execution = new SteppedExecution();
    VersionHistory history = new VersionHistory(VersionHistory.Bounds.DEFAULT);
    history.switchOn();
    try (RocksStore store = open();
        Watches watches =
            new Watches(
                "watch",
                WatchLimits.DEFAULT,
                MemoryBudget.wholeHeap(),
                KEYS,
                execution,
                execution,
                new Random(1))) {
      store.tell(watches.recorder());
      store.keepHistory(history);
      Watch watch = watches.watch(Watched.prefix(Bytes.of("/")), WatchOptions.DEFAULT).join();
      execution.settle();

      var unused = failToOverwriteAll(store);
      repair(store);
      execution.settle();

      assertThat(watch.poll(Duration.ZERO).orElseThrow()).isInstanceOf(WatchEvent.Canceled.class);
      assertThat(history.size()).isZero();
      assertThatThrownBy(() -> store.query(RangeQuery.of(KeyRange.all()).at(KEYS + 1)))
          .isInstanceOf(CompactedException.class);
    }
  }

  @Test
  void aViewOfTheReplacedDatabaseReportsNothing() throws IOException {
    flipBit(Family.RECORDS, 0.5);
    try (RocksStore store = open()) {
      Throwable failure = failToOverwriteAll(store);
      try (View old = store.view().orElseThrow()) {
        repair(store);

        assertThatThrownBy(() -> old.writeTo(OutputStream.nullOutputStream()))
            .isInstanceOf(StorageException.class);
      }
      assertThat(reports).containsExactly(failure);
    }
  }

  @Test
  void theAccessRulesAreNotReadFromTheOldStateDuringARepair() throws Exception {
    try (RocksStore inner = open()) {
      Bytes garbage = Bytes.of("not rules");
      GuardedStore store = new GuardedStore(inner);
      TestBatch.apply(inner, new Command.Put(AccessRules.KEY, garbage));
      healthy.apply(overwriteAll());
      List<AccessRules> seen = new ArrayList<>();
      ByteArrayInputStream snapshot =
          new ByteArrayInputStream(Snapshots.take(healthy)) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
              seen.add(store.rules());
              return super.read(into, offset, length);
            }
          };

      store.restore(snapshot, healthy.revision(), TestBatch.timeOf(healthy.revision()));

      assertThat(seen).isNotEmpty().containsOnly(AccessRules.NONE);
    }
  }

  @Test
  void aDatabaseThatIsTooCorruptToOpenIsReplacedOnlyOnRequest() throws IOException {
    Path earlier = Files.createDirectories(directory.resolve("corrupt/earlier"));
    flipBit(Family.METADATA, 0.001);
    assertThatThrownBy(this::open).hasMessageContaining("Corruption");

    try (RocksStore store = RocksStore.openOrRebuild(options())) {
      assertThat(store.appliedIndex()).isZero();
      repair(store);
    }

    assertThat(directory.resolve("corrupt")).isDirectoryContaining("glob:**.sst");
    assertThat(earlier).doesNotExist();
    try (RocksStore store = RocksStore.openOrRebuild(options())) {
      assertThat(store.digest()).isEqualTo(healthy.digest());
    }
  }

  @Test
  void anInterruptedRebuildDoesNotLoseTheOldDatabase() throws IOException {
    flipBit(Family.METADATA, 0.001);
    Path kept = directory.resolve("corrupt");
    Files.createSymbolicLink(kept, directory.resolve("missing")); // makes the rename fail
    assertThatThrownBy(() -> RocksStore.openOrRebuild(options()))
        .hasCauseInstanceOf(FileAlreadyExistsException.class);
    Files.delete(kept);

    open().close();

    assertThat(kept).isDirectoryContaining("glob:**.sst");
  }

  @Test
  void corruptAccessRulesAreFoundWhenOpening() throws Exception {
    putRaw(RecordFormat.key(AccessRules.KEY), new byte[3]);

    try (RocksStore store = RocksStore.openOrRebuild(options())) {
      assertThat(store.appliedIndex()).isZero();
    }
  }

  @Test
  void aDatabaseOfANewerFormatIsNeverReplaced() throws Exception {
    putRaw(AppliedPosition.KEY, new byte[] {99});

    assertThatThrownBy(() -> RocksStore.openOrRebuild(options()))
        .isInstanceOf(StorageException.ForeignFormat.class);
    assertThat(directory.resolve("corrupt")).doesNotExist();
  }

  @Test
  void verifyingFindsAFlippedBitAndChangesNothing() throws IOException {
    Map<Path, Bytes> before = contents();
    assertThat(RocksStore.verify(directory)).isEqualTo(KEYS);
    assertThat(contents()).isEqualTo(before);

    flipBit(Family.RECORDS, 0.5);

    assertThatThrownBy(() -> RocksStore.verify(directory)).hasMessageContaining("Corruption");
  }

  @Test
  void verifyingFindsWrongRecordsThatHaveValidChecksums() throws Exception {
    byte[] record = RecordFormat.value(new byte[0], 0, 0, 1, 1, 1, 0);

    putRaw(RecordFormat.key(key(0)), record);
    assertThatThrownBy(() -> RocksStore.verify(directory)).hasMessageContaining("digest");

    TestStores.change(directory, batch -> batch.put(RecordFormat.key(key(KEYS)), record));
    assertThatThrownBy(() -> RocksStore.verify(directory)).hasMessageContaining("101 keys");
  }

  private Throwable failToOverwriteAll(KeyValueStore store) {
    Throwable failure = catchThrowable(() -> store.apply(overwriteAll()));
    assertThat(failure).isInstanceOf(StorageException.class).hasMessageContaining("Corruption");
    return failure;
  }

  private void repair(KeyValueStore store) {
    healthy.apply(overwriteAll());
    Snapshots.restore(store, Snapshots.take(healthy), healthy.revision());
  }

  private static TestBatch overwriteAll() {
    TestBatch batch = new TestBatch(KEYS + 1);
    for (int i = 0; i < KEYS; i++) {
      batch.add(new Command.Put(key(i), VALUE).encode());
    }
    return batch;
  }

  private static Bytes key(int number) {
    return Bytes.of("/%03d".formatted(number));
  }

  /// Corrupts a table file of a family.
  ///
  /// @param position as a fraction of the file's length
  private void flipBit(Family family, double position) throws IOException {
    Database database = Database.openReadOnly(TestStores.currentDatabase(directory));
    Path table;
    try {
      table =
          database.db.getLiveFilesMetaData().stream()
              .filter(file -> Arrays.equals(file.columnFamilyName(), family.storedName()))
              .map(file -> database.path.resolve(TableFile.nameOf(file.fileName())))
              .findFirst()
              .orElseThrow();
    } finally {
      database.release();
    }
    byte[] bytes = Files.readAllBytes(table);
    bytes[(int) (position * bytes.length)] ^= 1;
    Files.write(table, bytes);
  }

  private Map<Path, Bytes> contents() throws IOException {
    Map<Path, Bytes> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, Bytes.wrap(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  private void putRaw(byte[] key, byte[] value) throws Exception {
    TestStores.change(directory, batch -> batch.put(key, value, false));
  }

  private RocksStore open() {
    RocksStore store = RocksStore.open(options());
    store.onCorruption(reports::add);
    return store;
  }

  private RocksOptions options() {
    return RecoveryTest.options(directory);
  }
}
