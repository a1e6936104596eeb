package dengine.bench.peers.nodes;

/// The result of one engine in one time slot, passed between processes as a line of text.
///
/// @param perSecond commands that succeeded
/// @param failed commands that failed or got no response
/// @param tally the totals since the side started, including this slot
/// @param lastFailure the engine's error for the last failed command of this slot
public record Slot(double perSecond, long failed, Tally tally, String lastFailure) {

  /// Tells the line from other output.
  public static final String PREFIX = "slot ";

  /// Reads what `line()` wrote.
  public static Slot parse(String line) {
    String[] fields = line.substring(PREFIX.length()).split(" ", 6);
    Tally tally =
        new Tally(Long.parseLong(fields[2]), Long.parseLong(fields[3]), Long.parseLong(fields[4]));
    return new Slot(Double.parseDouble(fields[0]), Long.parseLong(fields[1]), tally, fields[5]);
  }

  String line() {
    String totals = tally.acknowledged() + " " + tally.failed() + " " + tally.counter();
    return PREFIX
        + perSecond
        + " "
        + failed
        + " "
        + totals
        + " "
        + lastFailure.replaceAll("\\R", " ");
  }
}
