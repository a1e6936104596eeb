package dengine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import dengine.api.service.Command;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.machine.TableIndex;
import java.io.ByteArrayOutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Lists of a service that have several pages.
@Tag("medium")
final class LongListsTest {
  private static final int ITEMS = 2100;

  record Item(long rank, String text) {}

  record Fill() implements Command<Void> {}

  record Move(long from, long to) implements Command<Void> {}

  record Expire() {}

  record Stock(Table<Long, Item> items) {
    void fill(Context<Void> context) {
      for (long i = 0; i < ITEMS; i++) {
        items.put(i, new Item(i, "x".repeat(400)));
        context.schedule("timer " + i, Duration.ofDays(1), new Expire());
      }
    }

    void move(Move move) {
      items.remove(move.from);
      items.put(move.to, new Item(move.to, ""));
    }
  }

  private static final Service<Stock, Void> STOCK =
      Service.transactional("stock", Stock.class)
          .timeLimit(ShopNodes.LONG)
          .index(TableIndex.on("items", "rank"))
          .action(Fill.class, (stock, _, context) -> stock.fill(context))
          .action(Move.class, (stock, move, _) -> stock.move(move))
          .timer(Expire.class, (_, _, _) -> {});

  private ShopNodes nodes;

  @BeforeEach
  void start(@TempDir Path directory) {
    nodes = new ShopNodes(directory, 1, STOCK);
    submit(new Fill());
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  private void submit(Command<Void> command) {
    nodes.engines.get(1).service(STOCK).submit(command, ShopNodes.LONG);
  }

  private String output(String command) {
    return nodes.output(("service " + command).split(" "));
  }

  @Test
  void onlyATerminalGetsAPartOfAList() {
    for (String list :
        List.of(
            "rows stock items",
            "rows stock items --from=0",
            "rows stock items --index=rank",
            "timers stock")) {
      nodes.shell.environment.remove("COLUMNS");
      assertThat(output(list).lines().count()).as(list).isEqualTo(ITEMS + 1);
      assertThat(output(list + " -ovalue").lines().distinct().count()).isEqualTo(ITEMS);
      assertThat(JsonParser.parseString(output(list + " -ojson")).getAsJsonArray().size())
          .isEqualTo(ITEMS);
      assertThat(nodes.shell.err).isEmpty();

      nodes.shell.useTerminal();
      assertThat(output(list + " -ovalue")).hasLineCount(100);
      assertThat(nodes.shell.err).contains(" more ", "--limit");
      assertThat(output(list + " -ovalue --limit=1500").lines().count()).isEqualTo(1500);
    }
  }

  @ParameterizedTest
  @CsvSource({"'', 0", "--from=5, 5", "--index=rank, 0"})
  void allRowsAreFromOneRevision(String option, long first) {
    assertThat(keysWhileARowMoves(("rows stock items " + option).strip()))
        .isEqualTo(LongStream.range(first, ITEMS).boxed().toList());
  }

  /// Moves the last row before the first one, once the command has begun to print.
  private List<Long> keysWhileARowMoves(String list) {
    var out =
        new ByteArrayOutputStream() {
          @Override
          public void flush() {
            submit(new Move(ITEMS - 1, -1));
          }
        };
    String command = "service " + list + " -ojson -t1m -e " + nodes.endpoints();
    assertThat(nodes.shell.runInto(out, command.split(" "))).as(nodes.shell.err).isZero();
    return JsonParser.parseString(nodes.shell.out).getAsJsonArray().asList().stream()
        .map(row -> row.getAsJsonObject().get("key").getAsLong())
        .toList();
  }
}
