package dengine.bench.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.bench.measure.BenchOptions;
import dengine.bench.measure.Report;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EmbeddedLatencyTest {

  private static final String MEDIAN_AND_P99 = "( \\| [0-9.]+ [um]s){2} \\| [1-9][0-9]* \\|.*";

  private final Report report = new Report("test");

  @Test
  void watchLatencyIsReportedForEachNumberOfWatches(@TempDir Path dir) throws Exception {
    WatchLatency.run(shortRun(dir), report);

    assertThat(dir).isEmptyDirectory();
    assertThat(rows(dir))
        .filteredOn(row -> row.matches("\\| put until the last event.*" + MEDIAN_AND_P99))
        .hasSize(3);
  }

  @Test
  @Tag("slow")
  void everyPartReportsItsFiguresAndRemovesItsData(@TempDir Path dir) throws Exception {
    EmbeddedLatency.run(shortRun(dir), report);

    assertThat(dir).isEmptyDirectory();
    List<String> rows = rows(dir);
    assertThat(rows).filteredOn(row -> row.matches(".*" + MEDIAN_AND_P99)).hasSize(11);
    assertThat(rows).filteredOn(row -> row.startsWith("| durable puts")).hasSize(5);
    assertThat(rows).anyMatch(row -> row.startsWith("| heap per idle watch"));
  }

  /// The long election timeout keeps the leader on a busy machine.
  private static BenchOptions shortRun(Path dir) {
    return BenchOptions.parse(
        "--dir=" + dir,
        "--slots=1",
        "--slot-seconds=0.05",
        "--warm-up-seconds=0.01",
        "--keys=100",
        "--election-seconds=2",
        "--in-jvm");
  }

  private List<String> rows(Path dir) throws IOException {
    Path file = dir.resolve("report.md");
    report.finish(file);
    return Files.readAllLines(file);
  }
}
