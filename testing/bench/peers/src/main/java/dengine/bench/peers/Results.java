package dengine.bench.peers;

import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.Sample;
import dengine.bench.peers.nodes.Side;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/// The Markdown table of a finished comparison.
final class Results {

  private final List<Side> sides;
  private final List<Side> ourSides;
  private final List<Integer> loads;
  private final Comparison comparison;

  Results(List<Side> sides, List<Integer> loads, Comparison comparison) {
    this.comparison = comparison;
    this.sides = sides;
    this.ourSides = sides.stream().filter(Side::isOurs).toList();
    this.loads = loads;
  }

  /// The name of a side under one load, within the comparison.
  static String name(Side side, int inFlight) {
    return side + ", " + inFlight;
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
    String name = name(side, inFlight);
    var range =
        comparison.samples(name).stream().mapToDouble(Sample::perSecond).summaryStatistics();
    List<String> cells = new ArrayList<>();
    cells.add(Integer.toString(inFlight));
    cells.add(side.toString());
    cells.add(Report.rate(comparison.median(name, Sample::perSecond)));
    cells.add(Report.rate(range.getMin()) + " - " + Report.rate(range.getMax()));
    ourSides.forEach(ours -> cells.add(ours == side ? "" : ratio(name(ours, inFlight), name)));
    cells.add(Long.toString(comparison.samples(name).stream().mapToLong(Sample::failed).sum()));
    return cells;
  }

  private String ratio(String ours, String theirs) {
    return String.format(Locale.ROOT, "%.2f", comparison.ratio(ours, theirs));
  }
}
