package dengine.kv.history;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Bytes;
import dengine.fixtures.TestSeed;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class GenerationalIndexTest {

  private final GenerationalIndex index = new GenerationalIndex();

  @Test
  void aScanFindsTheLaterEntriesThatASortedSetHas() {
    long seed = TestSeed.get();
    Random random = new Random(seed);
    NavigableSet<IndexEntry> model = new TreeSet<>();
    long floor = (1L << 32) - 10_000;
    long revision = floor;
    for (int step = 0; step < 20_000; step++) {
      revision++;
      for (int ordinal = 0; ordinal < 3; ordinal++) {
        IndexEntry entry = new IndexEntry(randomKey(random), new Position(revision, ordinal));
        index.add(entry);
        model.add(entry);
      }
      if (random.nextInt(5000) == 0) {
        floor = random.nextLong(floor, revision);
        index.dropThrough(floor);
      }
      if (random.nextInt(100) == 0) {
        Position start = Position.startOf(random.nextLong(floor, revision) + 1);
        IndexEntry from = new IndexEntry(randomKey(random), start);

        assertThat(scan(from, 20))
            .as("seed=%d", seed)
            .isEqualTo(
                model.tailSet(from).stream()
                    .filter(entry -> !entry.position().isBefore(start))
                    .limit(20)
                    .toList());
      }
    }
  }

  @Test
  void aScanStopsBeforeItsEndKey() {
    index.add(entry(1));
    index.add(entry(2));
    List<IndexEntry> found = new ArrayList<>();

    index.scan(IndexEntry.FIRST, entry(2).key(), found::add);

    assertThat(found).containsExactly(entry(1));
  }

  @Test
  void aShortHistoryKeepsFewObsoleteEntries() {
    for (long revision = 1; revision <= 1000; revision++) {
      index.add(entry(revision));
      index.dropThrough(revision - 10);
    }

    assertThat(scan(IndexEntry.FIRST, 1000)).hasSizeBetween(10, 22);
    index.dropThrough(1000);
    assertThat(scan(IndexEntry.FIRST, 1000)).isEmpty();
  }

  @Test
  void aReaderFindsEveryPublishedEntryWhileOthersAreAdded() {
    AtomicLong published = new AtomicLong(1);
    index.add(entry(1));
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(
            () -> {
              for (long revision = 2; revision <= 100_000; revision++) {
                index.add(entry(revision));
                published.set(revision);
              }
            });

    for (int age = 0; !writer.isDone(); age = (age + 1) % 100) {
      IndexEntry wanted = entry(Math.max(1, published.get() - age));
      List<IndexEntry> found = new ArrayList<>();
      index.scan(wanted, null, entry -> !found.add(entry));
      assertThat(found).containsExactly(wanted);
    }
    writer.join();
  }

  /// The first entries whose revision is at least that of `from`.
  private List<IndexEntry> scan(IndexEntry from, int limit) {
    List<IndexEntry> found = new ArrayList<>();
    index.scan(
        from,
        null,
        entry -> {
          if (!entry.position().isBefore(from.position())) {
            found.add(entry);
          }
          return found.size() < limit;
        });
    return found;
  }

  private static IndexEntry entry(long revision) {
    return new IndexEntry(Bytes.of("k" + revision % 7), Position.startOf(revision));
  }

  /// Keys that are often prefixes of each other, and that contain zeros and negative bytes.
  private static Bytes randomKey(Random random) {
    byte[] key = new byte[random.nextInt(1, 10)];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) random.nextInt(-1, 2);
    }
    return Bytes.wrap(key);
  }
}
