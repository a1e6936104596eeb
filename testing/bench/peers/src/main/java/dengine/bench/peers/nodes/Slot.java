package dengine.bench.peers.nodes;

/// What a side did in one slot. It goes from process to process as one line.
///
/// @param perSecond writes that succeeded
/// @param failed writes that failed or were never answered
/// @param lastFailure what the engine said about the last of them
public record Slot(double perSecond, long failed, String lastFailure) {

  /// Tells the line from other output.
  public static final String PREFIX = "slot ";

  /// Reads what `line()` wrote.
  public static Slot parse(String line) {
    String[] fields = line.substring(PREFIX.length()).split(" ", 3);
    return new Slot(Double.parseDouble(fields[0]), Long.parseLong(fields[1]), fields[2]);
  }

  String line() {
    return PREFIX + perSecond + " " + failed + " " + lastFailure.replaceAll("\\R", " ");
  }
}
