package dengine.bench.measure;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/// Collects results and prints them as Markdown tables.
public final class Report {

  private final String command;
  private final List<String> comparisons = new ArrayList<>();
  private final List<String> latencies = new ArrayList<>();
  private final List<String> figures = new ArrayList<>();

  public Report(String command) {
    this.command = command;
  }

  /// Adds a row for each side. Ratios refer to the first side.
  public void add(String what, Comparison comparison) {
    for (String side : comparison.sides()) {
      String row =
          "| %s: %s | %s | %s | %s | %s | %.1f |"
              .formatted(
                  what,
                  side,
                  rate(comparison.median(side, Sample::perSecond)),
                  number(comparison.ratio(side, comparison.sides().getFirst())),
                  number(comparison.median(side, Sample::cpuMicros)),
                  number(comparison.median(side, Sample::p99Millis)),
                  load());
      comparisons.add(row);
      System.out.println(
          "  "
              + row
              + " "
              + comparison.samples(side).stream().map(slot -> rate(slot.perSecond())).toList());
    }
  }

  /// Adds the median and the 99th percentile of latencies in nanoseconds.
  public void add(String what, Histogram nanos) {
    latencies.add(
        "| %s | %s | %s | %d | %.1f |"
            .formatted(
                what,
                time(nanos.getValueAtPercentile(50)),
                time(nanos.getValueAtPercentile(99)),
                nanos.getTotalCount(),
                load()));
    System.out.println("  " + latencies.getLast());
  }

  /// Adds a single figure.
  public void add(String what, double value, String unit) {
    figures.add("| %s | %s %s | %.1f |".formatted(what, number(value), unit, load()));
    System.out.println("  " + figures.getLast());
  }

  /// Prints all of it, and writes it to a file if one is given.
  public void finish(@Nullable Path file) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("Command: `" + command + "`");
    lines.add("");
    lines.add("Machine: " + machine() + ". Load: the one-minute average when the row was made.");
    lines.add("");
    if (!comparisons.isEmpty()) {
      lines.add("| median of | per second | ratio | CPU, us each | p99, ms | load |");
      lines.add("|---|---|---|---|---|---|");
      lines.addAll(comparisons);
      lines.add("");
    }
    if (!latencies.isEmpty()) {
      lines.add("| latency of | median | p99 | samples | load |");
      lines.add("|---|---|---|---|---|");
      lines.addAll(latencies);
      lines.add("");
    }
    if (!figures.isEmpty()) {
      lines.add("| figure | value | load |");
      lines.add("|---|---|---|");
      lines.addAll(figures);
      lines.add("");
    }
    System.out.println();
    lines.forEach(System.out::println);
    if (file != null) {
      Files.write(file, lines);
    }
  }

  private static String machine() {
    Runtime runtime = Runtime.getRuntime();
    return "%d processors, %s %s, %s %s"
        .formatted(
            runtime.availableProcessors(),
            System.getProperty("os.name"),
            System.getProperty("os.version"),
            System.getProperty("java.vendor"),
            Runtime.version());
  }

  public static double load() {
    return ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
  }

  /// A rate with three digits or so: `1.23 M`, `45.6 K`, `789`.
  public static String rate(double perSecond) {
    if (perSecond >= 1e6) {
      return String.format(Locale.ROOT, "%.2f M", perSecond / 1e6);
    }
    return perSecond >= 1e3
        ? String.format(Locale.ROOT, "%.1f K", perSecond / 1e3)
        : String.format(Locale.ROOT, "%.0f", perSecond);
  }

  private static String time(long nanos) {
    return nanos < 1_000_000 ? number(nanos / 1e3) + " us" : number(nanos / 1e6) + " ms";
  }

  private static String number(double value) {
    return Double.isNaN(value)
        ? "-"
        : String.format(Locale.ROOT, value >= 20 ? "%.0f" : "%.2f", value);
  }
}
