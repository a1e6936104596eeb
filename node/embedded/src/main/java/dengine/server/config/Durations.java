package dengine.server.config;

import java.time.Duration;
import org.jetbrains.annotations.ApiStatus;

/// Reads and writes durations such as `500ms`, `1.5s` and `2m`. A number without a unit means
/// milliseconds.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings("InvalidBlockTag")
public final class Durations {

  private static final Duration DAY = Duration.ofHours(24);

  private Durations() {}

  /// Reads a duration between one millisecond and one day.
  ///
  /// @throws IllegalArgumentException if the text is not one; the message says what is permitted
  public static Duration parse(String text) {
    return parse(text, DAY);
  }

  /// Reads a duration between one millisecond and the longest permitted one.
  ///
  /// @throws IllegalArgumentException if the text is not one; the message says what is permitted
  public static Duration parse(String text, Duration longest) {
    ValueType<Duration> any = UnitValues.timeSpan(Duration.ofMillis(1), longest);
    try {
      return any.parse(text);
    } catch (ValueType.InvalidValue e) {
      throw new IllegalArgumentException(e.reason() + "; permitted: " + any.permitted(), e);
    }
  }

  /// Writes a duration in the largest unit that divides it, so that [#parse] can read it.
  public static String text(Duration duration) {
    return UnitValues.text(duration);
  }
}
