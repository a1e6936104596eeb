package dengine.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dengine.cli.output.Progress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What an import keeps track of, without a cluster.
final class ImportStateTest {
  @TempDir Path directory;

  private Scratch scratch() {
    return new Scratch(Map.of("TMPDIR", directory.toString()));
  }

  @Test
  void idsSurviveTheGrowthOfTheirTableAndLeaveNoFile() {
    try (Scratch scratch = scratch()) {
      IdTable table = new IdTable(scratch, 1);
      for (int row = 0; row < 5000; row++) {
        assertThat(table.putIfAbsent(id(row), row)).isEqualTo(IdTable.ABSENT);
      }

      for (int row = 0; row < 5000; row++) {
        assertThat(table.putIfAbsent(id(row), 7)).isEqualTo(row);
        assertThat(table.get(id(row))).isEqualTo(row);
      }
    }
    assertThat(directory).isEmptyDirectory();
  }

  private static ByteString id(long row) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(16).putLong(row / 2 * 7919).putLong(row % 2).array());
  }

  @Test
  void everyGraphOfFourRowsIsOrderedAndOnlyCyclesShareAWrite() {
    try (Scratch scratch = scratch()) {
      WriteOrder order = new WriteOrder(scratch);
      // Bit 4 * a + b of a graph says that its row a requires its row b.
      int[] graphs = IntStream.range(0, 1 << 16).filter(it -> (it & 0x8421) == 0).toArray();
      for (int edge = 0; edge < 16 * graphs.length; edge++) {
        if (reaches(graphs[edge / 16], edge / 4 % 4, edge % 4, 1)) {
          order.require(edge / 4, 4L * (edge / 16) + edge % 4);
        }
      }

      LongStream.range(0, 4L * graphs.length).forEach(order::place);

      Map<Long, Integer> positions = new HashMap<>();
      order
          .groups(4)
          .forEach(
              group -> {
                int position = positions.size();
                Arrays.stream(group)
                    .forEach(row -> assertThat(positions.put(row, position)).isNull());
              });
      for (int edge = 0; edge < 16 * graphs.length; edge++) {
        int distance = positions.get(edge / 4L) - positions.get(4L * (edge / 16) + edge % 4);
        boolean forward = reaches(graphs[edge / 16], edge / 4 % 4, edge % 4, 3);
        boolean back = reaches(graphs[edge / 16], edge % 4, edge / 4 % 4, 3);
        assertThat(distance == 0).isEqualTo(forward && back);
        assertThat(forward && distance < 0).isFalse();
      }
    }
  }

  private static boolean reaches(int graph, int from, int to, int steps) {
    boolean found = from == to;
    for (int next = 0; next < 4 && steps > 0 && !found; next++) {
      found = (graph & (1 << (4 * from + next))) != 0 && reaches(graph, next, to, steps - 1);
    }
    return found;
  }

  @Test
  void progressIsReportedEveryFewSeconds() {
    List<String> lines = new ArrayList<>();
    AtomicLong now = new AtomicLong();
    Progress progress = new Progress(lines::add, now::get);

    for (int second = 1; second <= 11; second++) {
      now.set(TimeUnit.SECONDS.toNanos(second));
      progress.update("wrote", second, 20);
    }

    assertThat(lines).containsExactly("wrote 5 of 20 rows (25%)", "wrote 10 of 20 rows (50%)");
  }
}
