package dengine.engine.spi;

import java.util.regex.Pattern;

/// A member's leader priority and zone. Neither affects voting.
///
/// @param priority 0 to [#MAX_PRIORITY]. A voter takes over from a leader with a lower priority.
///     One with 0 leads only until it can hand over
/// @param zone the failure domain, such as a rack or an availability zone; empty if unknown
public record Placement(int priority, String zone) {
  /// The highest priority.
  public static final int MAX_PRIORITY = 100;

  private static final Pattern ZONE = Pattern.compile("[A-Za-z0-9._-]{0,63}");

  /// Priority 1, and no zone.
  public static final Placement DEFAULT = new Placement(1, "");

  /// Throws [IllegalArgumentException] if the priority is out of range or the zone name is invalid.
  public Placement {
    if (priority < 0 || priority > MAX_PRIORITY) {
      throw new IllegalArgumentException(
          "priority = " + priority + "; permitted: 0 to " + MAX_PRIORITY);
    }
    if (!isZone(zone)) {
      throw new IllegalArgumentException(
          "zone = \""
              + zone
              + "\"; permitted: up to 63 letters, digits, dots, hyphens or"
              + " underscores");
    }
  }

  /// Whether a string is a valid [#zone].
  public static boolean isZone(String text) {
    return ZONE.matcher(text).matches();
  }

  /// Creates a placement from a peer's values, tolerating those that only a later release permits.
  public static Placement received(int priority, String zone) {
    return new Placement(Math.clamp(priority, 0, MAX_PRIORITY), isZone(zone) ? zone : "");
  }
}
