package dengine.bench.peers;

import dengine.bench.measure.Comparison;
import dengine.bench.measure.Report;
import dengine.bench.measure.Sample;
import dengine.bench.peers.nodes.Side;
import dengine.bench.peers.nodes.Tally;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/// The Markdown tables of a finished comparison.
final class Results {

  private final List<Side> sides;
  private final List<Side> ourSides;
  private final List<Integer> loads;
  private final Comparison comparison;
  private final Map<Side, Tally> tallies;

  Results(List<Side> sides, List<Integer> loads, Comparison comparison, Map<Side, Tally> tallies) {
    this.tallies = tallies;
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
    printRates();
    printTallies();
  }

  private void printRates() {
    List<String> heading =
        new ArrayList<>(List.of("in flight", "side", "commands per second", "lowest - highest"));
    ourSides.forEach(ours -> heading.add(ours + " / it"));
    heading.add("failed commands");
    printHeading(heading);
    for (int inFlight : loads) {
      sides.forEach(side -> printLine(cells(side, inFlight)));
    }
    System.out.printf(
        "%nRates are medians of the slots, ratios are medians of the ratios within each round."
            + " %d processors, Java %s.%n"
            + "Commands come over a socket only for aeron and the remote sides.%n",
        Runtime.getRuntime().availableProcessors(), Runtime.version());
  }

  private void printTallies() {
    printHeading(List.of("side", "acknowledged", "failed", "counter on each node"));
    tallies.forEach(
        (side, tally) ->
            System.out.printf(
                Locale.ROOT,
                "| %s | %,d | %,d | %,d |%n",
                side,
                tally.acknowledged(),
                tally.failed(),
                tally.counter()));
    System.out.printf(
        "%nTotals include the warm-up and the lead-ins. A failed command may have been applied.%n");
  }

  private static void printHeading(List<String> heading) {
    System.out.println();
    printLine(heading);
    System.out.println("|---".repeat(heading.size()) + "|");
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
