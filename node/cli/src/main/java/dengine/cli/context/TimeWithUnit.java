package dengine.cli.context;

import dengine.api.TimeToLive;
import dengine.server.config.Durations;
import java.time.Duration;
import java.util.regex.Pattern;

/// Parses a duration and requires a unit. A bare number is ambiguous: d-engine's settings read it
/// as milliseconds, but users of other stores expect seconds.
public final class TimeWithUnit {

  private static final Pattern PLAIN_NUMBER = Pattern.compile("\\d+(\\.\\d+)?");

  private TimeWithUnit() {}

  /// Reads the value of an option.
  ///
  /// @throws CommandException if the text is no such time; the message says what to write
  public static Duration parse(String option, String text) {
    if (PLAIN_NUMBER.matcher(text).matches()) {
      throw CommandException.usage(
          option + " " + text + ": the unit is missing: write " + text + "s or " + text + "ms");
    }
    try {
      return Durations.parse(text, TimeToLive.LONGEST);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          option
              + " "
              + text
              + ": permitted: 1ms to "
              + TimeToLive.LONGEST.toDays()
              + "d, with a unit, such as 500ms, 10s or 1h30m");
    }
  }
}
