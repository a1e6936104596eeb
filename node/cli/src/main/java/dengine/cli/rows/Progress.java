package dengine.cli.rows;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Reports every few seconds how far a step has come. Not thread-safe.
final class Progress {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Consumer<String> report;
  private final LongSupplier nanoTime;
  private long reportedAt;

  Progress(Consumer<String> report, LongSupplier nanoTime) {
    this.report = report;
    this.nanoTime = nanoTime;
    reportedAt = nanoTime.getAsLong();
  }

  /// @param total 0 if it is not known yet
  void update(String verb, long rows, long total) {
    long now = nanoTime.getAsLong();
    if (now - reportedAt >= INTERVAL.toNanos()) {
      reportedAt = now;
      report.accept(
          total == 0
              ? "%s %s rows".formatted(verb, rows)
              : "%s %s of %s rows (%s%%)".formatted(verb, rows, total, 100 * rows / total));
    }
  }
}
