package dengine.json;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.temporal.ChronoField;
import java.time.temporal.Temporal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Recognizes what tools such as DuckDB and jq do to values that nobody has edited: they pass
/// numbers through a `double`, cut off nanoseconds, and give each map the keys of all the others.
final class LossyRewrite {
  private LossyRewrite() {}

  /// Says how a value has been altered, if it is in one of these ways.
  static Optional<String> between(@Nullable Object old, @Nullable Object next) {
    if (old == null || next == null) {
      return Optional.empty();
    }
    if (old instanceof Map<?, ?> before
        && next instanceof Map<?, ?> after
        && !(old instanceof FieldsShape.Values)) {
      return after.entrySet().stream()
          .filter(entry -> entry.getValue() == null && !before.containsKey(entry.getKey()))
          .findFirst()
          .map(entry -> entry.getKey() + " would be added with the value null");
    }
    return isRounded(old, next) || isTruncated(old, next)
        ? Optional.of(old + " would become " + next)
        : Optional.empty();
  }

  private static boolean isRounded(Object old, Object next) {
    if (!(old instanceof Long || old instanceof BigInteger || old instanceof BigDecimal)) {
      return false;
    }
    BigDecimal before = new BigDecimal(old.toString());
    BigDecimal after = new BigDecimal(next.toString());
    double nearest = before.doubleValue();
    return before.compareTo(after) != 0
        && Double.isFinite(nearest)
        && Stream.of(
                BigDecimal.valueOf(nearest),
                shortest(nearest),
                new BigDecimal(nearest),
                new BigDecimal(nearest, new MathContext(17)))
            .anyMatch(printed -> printed.compareTo(after) == 0);
  }

  /// Before Java 19, `Double.toString` sometimes prints more digits than it needs.
  private static BigDecimal shortest(double value) {
    for (int digits = 1; ; digits++) {
      // Doubles are farther apart above a power of two, so only the larger decimal may fit there.
      for (RoundingMode mode : List.of(RoundingMode.HALF_EVEN, RoundingMode.UP)) {
        BigDecimal printed = new BigDecimal(value, new MathContext(digits, mode));
        if (printed.doubleValue() == value) {
          return printed;
        }
      }
    }
  }

  private static boolean isTruncated(Object old, Object next) {
    return old instanceof Temporal time
        && time.isSupported(ChronoField.NANO_OF_SECOND)
        && !old.equals(next)
        && Stream.of(ChronoField.MICRO_OF_SECOND, ChronoField.MILLI_OF_SECOND)
            .anyMatch(unit -> time.with(unit, time.getLong(unit)).equals(next));
  }
}
