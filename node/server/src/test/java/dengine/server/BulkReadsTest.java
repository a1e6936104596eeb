package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Counts, skips and pages are right where they exceed what a store reads in one step.
@Tag("medium")
final class BulkReadsTest {
  private static final int ROWS = 5000;
  private static final TableIndex BY_RANK = TableIndex.on("items", "rank");

  record Item(int rank, String text) {}

  record Fill() implements Command<Void> {}

  record RemoveAndCount(int key) implements Command<Long> {}

  record Shop(Table<Integer, Item> items) {}

  private static final Service<Shop, Void> SERVICE =
      Service.transactional("shop", Shop.class)
          .index(BY_RANK)
          .timeLimit(Duration.ofMinutes(1))
          .action(
              Fill.class,
              (shop, fill, context) ->
                  IntStream.range(0, ROWS).forEach(key -> shop.items.put(key, item(key))))
          .command(
              RemoveAndCount.class,
              (shop, remove, context) -> {
                shop.items.remove(remove.key);
                return shop.items.rows().from(100).count();
              });

  private static Item item(int key) {
    return new Item(key, "x".repeat(key < 20 ? 50_000 : 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  void rangesAgreeWithTheirRows(String store, @TempDir Path directory) {
    try (var engine = OneNode.start(directory, store, SERVICE)) {
      var shop = engine.service(SERVICE);
      shop.submit(new Fill());

      for (int rows : List.of(2, 2047, 2048, 2049, 4096, ROWS - 1)) {
        assertThat(shop.<Long>read(it -> it.items.by(BY_RANK).below(rows).count())).isEqualTo(rows);
        assertThat(shop.<Long>read(it -> it.items.rows().from(1).limit(rows).count()))
            .isEqualTo(rows);
        assertThat(
                shop.read(it -> it.items.by(BY_RANK).reversed().skip(rows).first())
                    .orElseThrow()
                    .key())
            .isEqualTo(ROWS - 1 - rows);
      }
      List<Item> page =
          shop.read(it -> it.items.by(BY_RANK).limit(100).stream().map(Row::value).toList());
      assertThat(page).isEqualTo(IntStream.range(0, 100).mapToObj(BulkReadsTest::item).toList());
      assertThat(shop.submit(new RemoveAndCount(99))).isEqualTo(ROWS - 100);
      assertThat(shop.submit(new RemoveAndCount(3000))).isEqualTo(ROWS - 101);
    }
  }
}
