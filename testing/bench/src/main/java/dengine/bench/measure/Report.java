package dengine.bench.measure;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// Collects the results and prints them as Markdown tables: ratios with their goals, and absolute
/// figures.
public final class Report {

  private final String command;
  private final List<String> goals = new ArrayList<>();
  private final List<String> absolutes = new ArrayList<>();

  public Report(String command) {
    this.command = command;
  }

  /// Adds a goal that is met if the ratio of two sides is at least this much.
  ///
  /// @param goal its number and what is compared
  /// @param prototype what a bare prototype of the data path reached on such a machine
  public void atLeast(
      String goal,
      Comparison comparison,
      String ours,
      String reference,
      double wanted,
      String prototype) {
    double ratio = comparison.ratio(ours, reference);
    add(
        goal,
        number(ratio),
        ">= " + number(wanted),
        prototype,
        ratio >= wanted,
        rate(comparison.median(ours)) + " / " + rate(comparison.median(reference)));
  }

  /// The same for two figures that were not measured in turn.
  public void atLeast(String goal, double ours, double reference, double wanted, String prototype) {
    double ratio = ours / reference;
    add(
        goal,
        number(ratio),
        ">= " + number(wanted),
        prototype,
        ratio >= wanted,
        rate(ours) + " / " + rate(reference));
  }

  /// Adds a goal that is met if a figure is at most this much.
  public void atMost(
      String goal, double value, String unit, double wanted, String prototype, String how) {
    add(goal, number(value) + unit, "<= " + number(wanted) + unit, prototype, value <= wanted, how);
  }

  private void add(
      String goal, String value, String wanted, String prototype, boolean met, String both) {
    String line =
        "| %s | %s | %s | %s | %s | %s | %.1f |"
            .formatted(goal, value, wanted, met ? "met" : "**missed**", prototype, both, load());
    goals.add(line);
    System.out.println("  " + line);
  }

  /// Adds absolute figures of this machine, which have no goal.
  public void absolute(String what, Comparison comparison) {
    for (String side : comparison.sides()) {
      absolute(what + ", " + side, rate(comparison.median(side)) + "/s");
    }
  }

  public void absolute(String what, String figure) {
    absolutes.add("| %s | %s | %.1f |".formatted(what, figure, load()));
  }

  /// Prints all of it, and writes it to a file if one is given.
  public void finish(@Nullable Path file) throws IOException {
    List<String> lines = new ArrayList<>();
    lines.add("Command: `" + command + "`");
    lines.add("");
    lines.add("Machine: " + machine() + ". Load: the one-minute average when the row was made.");
    lines.add("");
    if (!goals.isEmpty()) {
      lines.add("| goal | measured | wanted | | prototype | ours / reference | load |");
      lines.add("|---|---|---|---|---|---|---|");
      lines.addAll(goals);
      lines.add("");
    }
    if (!absolutes.isEmpty()) {
      lines.add("| absolute figures of this machine | median | load |");
      lines.add("|---|---|---|");
      lines.addAll(absolutes);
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

  private static String number(double value) {
    return String.format(Locale.ROOT, value >= 20 ? "%.0f" : "%.2f", value);
  }
}
