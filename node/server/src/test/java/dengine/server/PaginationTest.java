package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Bytes;
import dengine.api.CompactedException;
import dengine.api.Entry;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.api.Scan;
import dengine.api.expiry.Expiry;
import dengine.engine.spi.MemoryBudget;
import dengine.engine.spi.StateMachine;
import dengine.fixtures.TestSeed;
import dengine.kv.KeyValueStore;
import dengine.kv.VersionHistory;
import dengine.kv.VersionHistory.Bounds;
import dengine.kv.command.CommandEncoder;
import dengine.kv.memory.KvStore;
import dengine.kv.query.CurrentRecords;
import dengine.kv.query.RangeRead;
import dengine.kv.range.RangeCollector;
import dengine.kv.range.ReadBudget;
import dengine.kv.range.RecordVisitor;
import dengine.rocksdb.RocksOptions;
import dengine.rocksdb.RocksStore;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Paginated lists in both stores: their counts, and the work that they take.
final class PaginationTest {

  private static final RangeQuery ALL = RangeQuery.of(KeyRange.all());

  @TempDir Path directory;

  private final List<KeyValueStore> stores = new ArrayList<>();

  private record Entries(long first, List<byte[]> commands) implements StateMachine.Batch {
    @Override
    public int size() {
      return commands.size();
    }

    @Override
    public long index(int i) {
      return first + i;
    }

    @Override
    public long term(int i) {
      return 1;
    }

    @Override
    public long time(int i) {
      return timeOf(index(i));
    }

    @Override
    public boolean isCommand(int i) {
      return true;
    }

    @Override
    public byte[] command(int i) {
      return commands.get(i);
    }

    @Override
    public void complete(int i, Object result) {}
  }

  /// @param searched the ranges in which a read has counted keys from the end
  private record Pinned(long revision, List<Entry> entries, List<KeyRange> searched)
      implements CurrentRecords {
    Pinned(long revision, List<Entry> entries) {
      this(revision, entries, new ArrayList<>());
    }

    @Override
    public long time() {
      return timeOf(revision);
    }

    @Override
    public void visit(KeyRange keys, long time, boolean values, RecordVisitor visitor) {
      within(keys).forEach(entry -> visitor.visit(1, 1, () -> entry));
    }

    @Override
    public Bytes keyFromEnd(KeyRange keys, long position) {
      searched.add(keys);
      return within(keys).reversed().stream()
          .skip(position - 1)
          .findFirst()
          .map(Entry::key)
          .orElse(null);
    }

    private List<Entry> within(KeyRange keys) {
      return entries.stream().filter(entry -> keys.contains(entry.key())).toList();
    }
  }

  /// A key of the model.
  private record Version(long mod, long deadline) {}

  private KeyValueStore open(String kind) {
    KeyValueStore store =
        kind.equals("memory")
            ? new KvStore()
            : RocksStore.open(RocksOptions.of(directory.resolve("store" + stores.size())));
    stores.add(store);
    store.keepHistory(new VersionHistory(Bounds.DEFAULT));
    store.history().switchOn();
    store.setVersion(VersionHistory.DURABLE_VERSION);
    return store;
  }

  @AfterEach
  void closeStores() {
    stores.forEach(KeyValueStore::close);
  }

  private static long timeOf(long index) {
    return 1000 + index;
  }

  private static Bytes listKey(int number) {
    return Bytes.of("k" + (10_000 + number));
  }

  private static byte[] putKey(int number) {
    return CommandEncoder.PLAIN.put(listKey(number), Bytes.of("v"), Expiry.NEVER);
  }

  private static void applyEach(KeyValueStore store, int keys, IntFunction<byte[]> command) {
    List<byte[]> commands = IntStream.range(0, keys).mapToObj(command).toList();
    store.apply(new Entries(store.revision() + 1, commands));
  }

  private static List<RangeResult> pages(KeyValueStore store, RangeQuery first) {
    List<RangeResult> pages = new ArrayList<>();
    Optional<RangeQuery> next = Optional.of(first);
    while (next.isPresent()) {
      pages.add(store.query(next.get()));
      next = next.get().after(pages.getLast());
    }
    return pages;
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void listingTakesLinearWork(String kind) {
    KeyValueStore store = open(kind);
    applyEach(store, 2000, PaginationTest::putKey);

    for (RangeQuery list : List.of(ALL, ALL.changed(new RangeQuery.Revisions(100, 0, 0, 0)))) {
      long threeVisitsPerKey = 3L * 2000 * ReadBudget.RECORD_BYTES;
      assertThat(ReadBudget.within(threeVisitsPerKey, () -> pages(store, list.limit(10))))
          .hasSizeGreaterThan(190);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void listingInReverseTakesLinearWork(String kind) {
    KeyValueStore store = open(kind);
    applyEach(store, 2000, i -> putKey(2 * i));
    RangeQuery list = ALL.reversed().limit(10);
    long visits = 5L * 2000 * ReadBudget.RECORD_BYTES;

    assertThat(ReadBudget.within(visits, () -> pages(store, list))).hasSize(200);
    RangeQuery filtered = list.changed(new RangeQuery.Revisions(101, 0, 0, 0));
    assertThat(ReadBudget.within(visits, () -> pages(store, filtered))).hasSize(190);

    // Every second key is now newer than the list's revision.
    RangeQuery past = list.at(store.revision());
    applyEach(store, 2000, i -> putKey(2 * i + 1));
    long seeks = 12L * 2000 * (ReadBudget.RECORD_BYTES + ReadBudget.SEEK_BYTES);
    assertThat(ReadBudget.within(seeks, () -> pages(store, past))).hasSize(200);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void listingDeletedKeysInReverseTakesLinearWork(String kind) {
    KeyValueStore store = open(kind);
    applyEach(store, 2000, PaginationTest::putKey);
    RangeQuery list = ALL.at(store.revision()).reversed().limit(10);
    applyEach(store, 2000, i -> CommandEncoder.PLAIN.delete(listKey(i)));

    long seeks = 8L * 2000 * (ReadBudget.RECORD_BYTES + ReadBudget.SEEK_BYTES);
    List<RangeResult> pages = ReadBudget.within(seeks, () -> pages(store, list));

    assertThat(pages).hasSize(200);
    assertThat(pages.stream().flatMap(page -> page.entries().stream()).map(Entry::key))
        .isEqualTo(IntStream.range(0, 2000).mapToObj(i -> listKey(1999 - i)).toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aReversedPageDoesNotSearchFarForTheFewKeysThatRemain(String kind) {
    KeyValueStore store = open(kind);
    applyEach(store, 2000, PaginationTest::putKey);
    RangeQuery page = ALL.at(store.revision()).reversed().limit(10);
    applyEach(store, 2000, i -> i % 100 == 0 ? putKey(i) : CommandEncoder.PLAIN.delete(listKey(i)));
    var current = new Pinned(store.revision(), store.query(ALL).entries());

    var collector = RangeCollector.ofLargeResponse(page, MemoryBudget.wholeHeap());
    var _ = RangeRead.collect(collector, store.history(), current);

    assertThat(current.searched()).isNotEmpty().noneMatch(keys -> keys.contains(listKey(1900)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void listingAPastRevisionTakesLinearWork(String kind) {
    KeyValueStore store = open(kind);
    // The history's index has an old entry for every key, and a later one for the first hundred.
    applyEach(store, 1000, PaginationTest::putKey);
    applyEach(store, 1000, i -> CommandEncoder.PLAIN.delete(listKey(i)));
    applyEach(store, 1000, PaginationTest::putKey);
    RangeQuery list = ALL.at(store.revision()).limit(10);
    applyEach(store, 100, i -> CommandEncoder.PLAIN.delete(listKey(i)));

    long budget = 4L * 1000 * (ReadBudget.RECORD_BYTES + ReadBudget.SEEK_BYTES);
    assertThat(ReadBudget.within(budget, () -> pages(store, list))).hasSize(100);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aPageIsCheapOnceItsRangeIsCounted(String kind) {
    KeyValueStore store = open(kind);
    applyEach(store, 1000, PaginationTest::putKey);
    RangeQuery first = ALL.limit(10);
    long budget = 20L * ReadBudget.RECORD_BYTES;
    assertThat(ReadBudget.within(budget, () -> store.query(first))).isNull();
    assertThat(ReadBudget.within(budget, () -> store.scan(Scan.prefix("k")))).isNull();

    RangeResult page = store.query(first);
    RangeQuery second = first.after(page).orElseThrow();

    assertThat(page.count()).isEqualTo(1000);
    assertThat(ReadBudget.within(budget, () -> store.query(second).count())).isEqualTo(990);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aCachedCountDoesNotHideACompaction(String kind) {
    KeyValueStore store = open(kind);
    applyEach(store, 100, PaginationTest::putKey);
    assertThat(store.query(ALL.at(50).limit(1)).count()).isEqualTo(50);

    store.apply(new Entries(101, List.of(CommandEncoder.PLAIN.compact(60, false))));

    assertThatThrownBy(() -> store.query(ALL.at(50).limit(1)))
        .isInstanceOf(CompactedException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void aRepairForgetsTheCountsOfTheCorruptState(String kind) throws IOException {
    KeyValueStore good = open(kind);
    KeyValueStore corrupt = open(kind);
    applyEach(good, 100, PaginationTest::putKey);
    applyEach(corrupt, 100, i -> putKey(i / 2));
    List<Entry> oldState = corrupt.query(ALL).entries();
    assertThat(corrupt.query(ALL.limit(1)).count()).isEqualTo(50);

    ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
    try (StateMachine.View view = good.view().orElseThrow()) {
      view.writeTo(snapshot);
    }
    corrupt.restore(new ByteArrayInputStream(snapshot.toByteArray()), 100, 1, timeOf(100));
    // This read pinned the old state before the repair, and counts it afterwards.
    for (RangeQuery page : List.of(ALL.limit(1), ALL.reversed().limit(1))) {
      var collector = RangeCollector.ofLargeResponse(page, MemoryBudget.wholeHeap());
      var _ = RangeRead.collect(collector, corrupt.history(), new Pinned(100, oldState));
    }

    assertThat(corrupt.query(ALL.reversed().limit(1)).count()).isEqualTo(100);
    assertThat(corrupt.query(ALL.limit(1)).count()).isEqualTo(100);
    applyEach(corrupt, 1, PaginationTest::putKey);
    assertThat(corrupt.query(ALL.at(100).limit(1)).count()).isEqualTo(100);
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void pagesAndCountsMatchAModelWhileKeysChangeAndExpire(String kind) {
    Random random = new Random(TestSeed.get());
    KeyValueStore store = open(kind);
    List<NavigableMap<Bytes, Version>> states = new ArrayList<>();
    states.add(new TreeMap<>());
    for (int round = 0; round < 40; round++) {
      applyEach(store, 20, _ -> randomChange(random, states));
      for (int list = 0; list < 6; list++) {
        // Few distinct revisions and ranges, so that different queries share cached counts.
        long revision = Math.max(7, store.revision() - 10L * random.nextInt(12));
        Optional<RangeQuery> next = Optional.of(randomList(random).at(revision));
        while (next.isPresent()) {
          RangeResult page = store.query(next.get());
          assertPage(page, next.get(), states.get((int) revision));
          next = next.get().after(page);
        }
      }
    }
  }

  /// Makes the next entry, and adds the state after it to the model.
  private static byte[] randomChange(Random random, List<NavigableMap<Bytes, Version>> states) {
    long time = timeOf(states.size());
    NavigableMap<Bytes, Version> state = new TreeMap<>(states.getLast());
    state.values().removeIf(version -> version.deadline <= time);
    Bytes key = listKey(random.nextInt(120));
    long ttl = random.nextInt(4) == 0 ? 1 + random.nextInt(100) : 0;
    boolean deletes = random.nextInt(5) == 0;
    state.put(key, new Version(states.size(), ttl == 0 ? Long.MAX_VALUE : time + ttl));
    if (deletes) {
      state.remove(key);
    }
    states.add(state);
    return deletes
        ? CommandEncoder.PLAIN.delete(key)
        : CommandEncoder.PLAIN.put(key, Bytes.of("v"), Expiry.decode(ttl));
  }

  private static RangeQuery randomList(Random random) {
    Optional<Bytes> end =
        random.nextBoolean() ? Optional.empty() : Optional.of(listKey(80 + random.nextInt(2)));
    RangeQuery query =
        RangeQuery.of(new KeyRange(listKey(random.nextInt(3)), end)).limit(1 + random.nextInt(20));
    query = random.nextBoolean() ? query.reversed() : query;
    return switch (random.nextInt(4)) {
      case 0 -> query.countOnly();
      case 1 -> query.changed(new RangeQuery.Revisions(random.nextInt(600), 0, 0, 0));
      case 2 -> query.keysOnly();
      default -> query;
    };
  }

  private static void assertPage(
      RangeResult page, RangeQuery query, NavigableMap<Bytes, Version> state) {
    List<Bytes> inRange = state.keySet().stream().filter(query.keys()::contains).toList();
    List<String> matching =
        (query.descending() ? inRange.reversed() : inRange)
            .stream()
                .filter(key -> query.content() != RangeQuery.Content.COUNT)
                .filter(key -> state.get(key).mod >= query.changed().leastMod())
                .map(key -> key + "@" + state.get(key).mod)
                .toList();
    assertThat(page.count()).as("%s", query).isEqualTo(inRange.size());
    assertThat(page.more()).isEqualTo(matching.size() > query.limit());
    assertThat(page.entries().stream().map(one -> one.key() + "@" + one.keyValue().modRevision()))
        .isEqualTo(matching.subList(0, Math.min(query.limit(), matching.size())));
  }
}
