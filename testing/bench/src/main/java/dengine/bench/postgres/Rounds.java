package dengine.bench.postgres;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Lets databases take turns, suspends the others meanwhile, and collects their slots. The
/// benchmark's thread owns this object.
final class Rounds<L> {

  private record Series<L>(Contender<L> side, L load) {}

  private final List<Contender<L>> sides;
  private final List<L> rows;
  private final Map<Series<L>, List<Usage>> slots = new HashMap<>();
  private @Nullable Contender<L> running;

  Rounds(List<Contender<L>> sides, List<L> rows) {
    this.sides = sides;
    this.rows = rows;
  }

  void run(Duration warmUp, int rounds, int slotSeconds) throws IOException, InterruptedException {
    for (Contender<L> side : sides) {
      System.out.println("starting " + side.name());
      switchTo(side);
      side.start();
      side.warmUp(loads(side), warmUp.dividedBy(2));
    }
    // The election after the first suspension invalidates compiled code, so it must come early.
    for (Contender<L> side : sides) {
      switchTo(side);
      side.awaitReady();
      side.warmUp(loads(side), warmUp.dividedBy(2));
    }
    for (int round = 1; round <= rounds; round++) {
      for (Contender<L> side : round % 2 == 0 ? sides : sides.reversed()) {
        switchTo(side);
        for (L load : loads(side)) {
          side.awaitReady();
          Usage slot = side.measure(load, slotSeconds);
          slots.computeIfAbsent(new Series<>(side, load), _ -> new ArrayList<>()).add(slot);
          System.out.printf("round %d: %s %s %.0f/s%n", round, side.name(), load, slot.perSecond());
        }
      }
    }
    for (Contender<L> side : sides) {
      switchTo(side);
      side.awaitReady();
      System.out.printf(
          "%s: all three copies match %d acknowledged transactions%n", side.name(), side.verify());
    }
  }

  /// Prints a Markdown table of the totals. A median would drop the slots with a snapshot.
  ///
  /// @param references for each side, the one that its ratio refers to
  void print(Map<Contender<L>, Contender<L>> references) {
    System.out.println();
    System.out.println(
        "| row | side | per second | ratio (range) | servers' CPU, us | client's CPU, us | JIT |");
    System.out.println("|---|---|---|---|---|---|---|");
    for (L row : rows) {
      for (Contender<L> side : sides) {
        Contender<L> reference = references.get(side);
        Usage total = total(slots(side, row));
        System.out.printf(
            Locale.ROOT,
            "| %s | %s | %,.0f | %s | %.1f | %.1f | %.0f%% |%n",
            row,
            side.name(),
            total.perSecond(),
            reference == null ? "-" : ratio(slots(side, row), slots(reference, row)),
            total.serverCpu() * 1e6 / total.operations(),
            total.clientCpu() * 1e6 / total.operations(),
            total.jitPercent());
      }
    }
  }

  private void switchTo(Contender<L> side) throws InterruptedException {
    if (running != null && !running.equals(side)) {
      running.processes().signal("STOP");
      side.processes().signal("CONT");
      // Lets the timers fire that have expired during the suspension.
      Thread.sleep(100);
    }
    running = side;
  }

  private List<L> loads(Contender<L> side) {
    return rows.stream().map(side::equivalent).distinct().toList();
  }

  private List<Usage> slots(Contender<L> side, L row) {
    return Objects.requireNonNull(slots.get(new Series<>(side, side.equivalent(row))));
  }

  private static Usage total(List<Usage> slots) {
    return slots.stream().reduce(Usage.NONE, Usage::plus);
  }

  private static String ratio(List<Usage> above, List<Usage> below) {
    var range =
        IntStream.range(0, above.size())
            .mapToDouble(round -> above.get(round).perSecond() / below.get(round).perSecond())
            .summaryStatistics();
    double overall = total(above).perSecond() / total(below).perSecond();
    return String.format(Locale.ROOT, "%.2f (%.2f-%.2f)", overall, range.getMin(), range.getMax());
  }
}
