package dengine.cli.output;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Reports every few seconds how far a step has come. Not thread-safe.
public final class Progress {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final Consumer<String> report;
  private final LongSupplier nanoTime;
  private long reportedAt;

  public Progress(Consumer<String> report, LongSupplier nanoTime) {
    this.report = report;
    this.nanoTime = nanoTime;
    reportedAt = nanoTime.getAsLong();
  }

  /// Reports a number of rows.
  public void update(String verb, long rows, long total) {
    update(verb, rows, total, "rows");
  }

  /// Reports a count in any unit.
  ///
  /// @param total 0 if it is not known yet
  public void update(String verb, long done, long total, String unit) {
    long now = nanoTime.getAsLong();
    if (now - reportedAt >= INTERVAL.toNanos()) {
      reportedAt = now;
      report.accept(
          total == 0
              ? "%s %s %s".formatted(verb, done, unit)
              : "%s %s of %s %s (%s%%)".formatted(verb, done, total, unit, 100 * done / total));
    }
  }
}
