package dengine.cli.context;

import dengine.api.TimeToLive;
import dengine.server.config.Durations;
import java.time.Duration;
import java.util.regex.Pattern;

/// Reads a time that must have its unit: settings of d-engine would read a plain number as
/// milliseconds, users of other stores mean seconds.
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
              + "d, with its unit, such as 500ms, 10s or 1h30m");
    }
  }
}
