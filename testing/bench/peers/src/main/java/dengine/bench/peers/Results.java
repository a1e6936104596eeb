package dengine.bench.peers;

import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.peers.nodes.Side;
import dengine.bench.peers.nodes.Slot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/// The slots of all rounds, and their Markdown table.
final class Results {

  private record Row(Side side, int inFlight) {}

  private final List<Side> sides;
  private final List<Side> ourSides;
  private final List<Integer> loads;
  private final Map<Row, List<Slot>> slots = new HashMap<>();

  Results(List<Side> sides, List<Integer> loads) {
    this.sides = sides;
    this.ourSides = sides.stream().filter(Side::isOurs).toList();
    this.loads = loads;
  }

  /// Adds the slot of the next round.
  void add(Side side, int inFlight, Slot slot) {
    slots(side, inFlight).add(slot);
  }

  void print() {
    List<String> heading =
        new ArrayList<>(List.of("in flight", "side", "writes per second", "lowest - highest"));
    ourSides.forEach(ours -> heading.add(ours + " / it"));
    heading.add("failed writes");
    System.out.println();
    printLine(heading);
    System.out.println("|---".repeat(heading.size()) + "|");
    for (int inFlight : loads) {
      sides.forEach(side -> printLine(cells(side, inFlight)));
    }
    System.out.printf(
        "%nRates are medians of the slots, ratios are medians of the ratios within each round."
            + " %d processors, Java %s.%n"
            + "Only Aeron's writes come from a client over a socket.%n",
        Runtime.getRuntime().availableProcessors(), Runtime.version());
  }

  private static void printLine(List<String> cells) {
    System.out.println("| " + String.join(" | ", cells) + " |");
  }

  private List<String> cells(Side side, int inFlight) {
    double[] rates = rates(side, inFlight);
    var range = DoubleStream.of(rates).summaryStatistics();
    List<String> cells = new ArrayList<>();
    cells.add(Integer.toString(inFlight));
    cells.add(side.toString());
    cells.add(Report.rate(Comparison.median(rates)));
    cells.add(Report.rate(range.getMin()) + " - " + Report.rate(range.getMax()));
    ourSides.forEach(ours -> cells.add(ours == side ? "" : ratio(rates(ours, inFlight), rates)));
    cells.add(Long.toString(slots(side, inFlight).stream().mapToLong(Slot::failed).sum()));
    return cells;
  }

  private static String ratio(double[] ours, double[] theirs) {
    double[] ratios =
        IntStream.range(0, ours.length).mapToDouble(round -> ours[round] / theirs[round]).toArray();
    return String.format(Locale.ROOT, "%.2f", Comparison.median(ratios));
  }

  private double[] rates(Side side, int inFlight) {
    return slots(side, inFlight).stream().mapToDouble(Slot::perSecond).toArray();
  }

  private List<Slot> slots(Side side, int inFlight) {
    return slots.computeIfAbsent(new Row(side, inFlight), _ -> new ArrayList<>());
  }
}
