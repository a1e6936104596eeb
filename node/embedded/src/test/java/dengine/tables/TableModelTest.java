package dengine.tables;

import static dengine.tables.TablesCluster.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.fixtures.TestSeed;
import dengine.machine.Row;
import dengine.machine.Rows;
import dengine.machine.Service;
import dengine.machine.Table;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tables behave like sorted maps, whether their rows are in a command's own writes, in pending
/// batches or in the store.
final class TableModelTest {

  record Key(String group, long number) {}

  record State(Table<Key, Long> table) {}

  record Step(long seed) implements Command<Void> {}

  private static final List<String> GROUPS = List.of("", "\0", "a", "a\0", "a\0b", "ab", "é");
  private static final Comparator<Key> ORDER =
      Comparator.comparing(Key::group).thenComparingLong(Key::number);

  @TempDir Path directory;

  /// Owned by the runner. The only node never runs a command twice.
  private TreeMap<Key, Long> model = new TreeMap<>(ORDER);

  @Test
  void randomCommandsSeeWhatASortedMapHas() {
    var service =
        Service.transactional("model", State.class)
            .action(Step.class, (state, step, context) -> run(state.table, new Random(step.seed)))
            .timeLimit(PATIENCE);
    Random random = new Random(TestSeed.get());
    try (var cluster = new TablesCluster(directory, 1).startAll(service)) {
      var client = cluster.node(1).service(service);
      for (int round = 0; round < 40; round++) {
        var steps =
            random.longs(1 + random.nextInt(60)).mapToObj(Step::new).map(client::submitAsync);
        for (var step : steps.toList()) {
          Throwable failure = catchThrowable(step::join);
          if (failure != null && !(failure.getCause() instanceof CommandRejectedException)) {
            throw new AssertionError("a table differs from the model", failure);
          }
        }
      }
    }
  }

  private static Key key(Random random) {
    return new Key(GROUPS.get(random.nextInt(GROUPS.size())), random.nextInt(41) - 20);
  }

  private void run(Table<Key, Long> table, Random random) {
    TreeMap<Key, Long> expected = new TreeMap<>(model);
    for (int i = random.nextInt(20); i > 0; i--) {
      Key key = key(random);
      switch (random.nextInt(6)) {
        case 0, 1 -> {
          long value = table.update(key, 0L, old -> old + 1);
          assertThat(value).isEqualTo(expected.merge(key, 1L, Long::sum));
        }
        case 2 -> assertThat(table.remove(key)).isEqualTo(expected.remove(key) != null);
        case 3 -> take(table, expected, random.nextBoolean());
        default -> compareRange(table, expected, key, random);
      }
    }
    assertThat(table.size()).isEqualTo(expected.size());
    if (random.nextInt(5) == 0) {
      throw new CommandRejectedException("rolled back");
    }
    model = expected;
  }

  private static void take(Table<Key, Long> table, NavigableMap<Key, Long> expected, boolean last) {
    Optional<Key> taken = (last ? table.rows().reversed() : table.rows()).first().map(Row::key);
    var entry = last ? expected.pollLastEntry() : expected.pollFirstEntry();
    assertThat(taken).isEqualTo(Optional.ofNullable(entry).map(Map.Entry::getKey));
    taken.ifPresent(table::remove);
  }

  private static void compareRange(
      Table<Key, Long> table, NavigableMap<Key, Long> expected, Key from, Random random) {
    Key to = key(random);
    boolean inGroup = random.nextBoolean();
    boolean inclusive = random.nextBoolean();
    Rows<Key, Long> all = inGroup ? table.rowsWith(from.group) : table.rows();
    Rows<Key, Long> range = (inclusive ? all.from(from) : all.after(from)).before(to);
    List<Row<Key, Long>> rows =
        expected.tailMap(from, inclusive).entrySet().stream()
            .filter(entry -> ORDER.compare(entry.getKey(), to) < 0)
            .filter(entry -> !inGroup || entry.getKey().group.equals(from.group))
            .map(entry -> new Row<>(entry.getKey(), entry.getValue()))
            .toList();
    if (random.nextBoolean()) {
      assertThat(range.stream().toList()).isEqualTo(rows);
    } else {
      assertThat(range.reversed().stream().toList()).isEqualTo(rows.reversed());
    }
  }
}
