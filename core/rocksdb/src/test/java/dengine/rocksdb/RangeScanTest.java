package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.kv.lease.LeaseTable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

final class RangeScanTest {
  private static final int KEYS = 20_000;
  private static final byte[] RECORD = RecordFormat.value(new byte[0], 0, 0, 1, 1, 1, 0);

  private final SplittableRandom random = new SplittableRandom(1);
  private final TreeSet<Bytes> model = new TreeSet<>();
  private Database database;

  @BeforeEach
  void fillWithTombstones(@TempDir Path directory) throws RocksDBException {
    database = Database.open(directory, RocksOptions.of(directory));
    write(false, IntStream.range(0, KEYS).toArray());
  }

  @AfterEach
  void close() {
    database.db.setPerfLevel(PerfLevel.DISABLE);
    database.release();
  }

  @Test
  void aBurstAtTheTailOfAQueueKeepsTheGapAtItsHead() throws RocksDBException {
    tombstonesRead(KeyRange.all());

    for (int i = 0; i < 200; i++) {
      write(true, KEYS + i);
    }

    assertThat(tombstonesRead(KeyRange.all())).isZero();
  }

  @Test
  void tombstonesNextToARangeAreNotRead() {
    assertThat(tombstonesRead(KeyRange.prefix("a"))).isZero();
  }

  @Test
  void theTombstonesOfALockAreReadOnlyOnce() throws RocksDBException {
    assertThat(tombstonesRead(KeyRange.all())).isGreaterThanOrEqualTo(KEYS);

    for (int i = 0; i < 500; i++) {
      int holder = random.nextInt(2 * KEYS);
      write(true, holder);
      assertThat(tombstonesRead(KeyRange.all())).isZero();
      write(false, holder);
      assertThat(tombstonesRead(KeyRange.all())).isZero();
    }
  }

  @Test
  void aGapThatFillsUpWithKeysIsForgotten() throws RocksDBException {
    tombstonesRead(range(0, 1000));
    tombstonesRead(range(2000, KEYS));

    write(true, IntStream.range(2000, KEYS).toArray());

    assertThat(database.gaps.current().sorted()).hasSizeLessThan(100);
    assertThat(tombstonesRead(range(0, 1000))).isZero();
    assertThat(read(snapshot(), KeyRange.all())).isEqualTo(List.copyOf(model));
  }

  @Test
  void readersOfOldSnapshotsMissNoKeyWhileGapsAreFoundAndSplit() throws RocksDBException {
    for (int round = 0; round < 300; round++) {
      int from = KEYS + round * 600; // new tombstones, so that each round has searches
      write(false, IntStream.range(from, from + 600).toArray());
      List<CompletableFuture<Void>> reads = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        KeyRange range = range(from - random.nextInt(3000), from + 300 + random.nextInt(400));
        List<Bytes> expected = List.copyOf(model.subSet(range.from(), range.to().orElseThrow()));
        ReadSnapshot snapshot = snapshot();
        reads.add(
            CompletableFuture.runAsync(
                () -> assertThat(read(snapshot, range)).isEqualTo(expected)));
        write(random.nextBoolean(), from + 150 * random.nextInt(-1, 4));
      }
      CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new)).join();
    }
    assertThat(database.gaps.current().sorted()).isNotEmpty();
  }

  private long tombstonesRead(KeyRange range) {
    database.db.setPerfLevel(PerfLevel.ENABLE_COUNT);
    database.db.getPerfContext().reset();
    assertThat(read(snapshot(), range)).isEqualTo(model.stream().filter(range::contains).toList());
    return database.db.getPerfContext().getInternalDeleteSkippedCount();
  }

  private ReadSnapshot snapshot() {
    return new ReadSnapshot(
        database, AppliedPosition.EMPTY, DeadlineIndex.Due.NEVER, new LeaseTable(false));
  }

  private static List<Bytes> read(ReadSnapshot snapshot, KeyRange range) {
    List<Bytes> keys = new ArrayList<>();
    snapshot.visit(range, 0, false, (create, mod, entry) -> keys.add(entry.get().key()));
    snapshot.release();
    return keys;
  }

  private void write(boolean put, int... numbers) throws RocksDBException {
    Map<Bytes, byte @Nullable []> changes = new HashMap<>();
    try (WriteBatch batch = new WriteBatch()) {
      for (int number : numbers) {
        Bytes key = key(number);
        changes.put(key, put ? RECORD : null);
        if (put) {
          batch.put(RecordFormat.key(key), RECORD);
          model.add(key);
        } else {
          batch.delete(RecordFormat.key(key));
          model.remove(key);
        }
      }
      database.write(batch);
    }
    database.gaps.written(changes);
  }

  private static KeyRange range(int from, int to) {
    return new KeyRange(key(from), Optional.of(key(to)));
  }

  private static Bytes key(int number) {
    return Bytes.of("k" + (1_000_000 + number));
  }
}
