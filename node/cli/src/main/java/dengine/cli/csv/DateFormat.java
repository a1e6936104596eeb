package dengine.cli.csv;

import java.time.LocalDate;
import java.time.Month;
import java.time.YearMonth;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// The order of a date's parts. Only a date that can be read in several ways needs one.
///
/// @param order one of [#ORDERS]
/// @param century the first digits of a year that has only two; empty if they are not known
record DateFormat(String order, String century) {
  private static final List<String> ORDERS = List.of("dmy", "mdy", "ymd");
  private static final Pattern CENTURY = Pattern.compile("(\\d\\d)y");

  private static final String PART = "(\\d{1,4}+|[a-z]{3,9}+)(?:st|nd|rd|th)?+";

  /// It may be empty only between a number and a name, as in `04MAR2026`.
  private static final String GAP = "(?!(?<=\\d)\\d)[-/.,]?+\\h?+";

  /// A weekday, three parts, and what follows them.
  private static final Pattern DATE =
      Pattern.compile(
          "(?i)(?:(mon|tue|wed|thu|fri|sat|sun)[a-z]*+[.,]*+\\h)?+"
              + String.join(GAP, PART, PART, PART)
              + "\\.?+(?:,?+[T\\h]++(\\d.*+))?");

  /// Takes the order from the first `d`, `m` and `y`, so the patterns of most programs work.
  static final class Converter implements ITypeConverter<DateFormat> {
    @Override
    public DateFormat convert(String pattern) {
      String text = pattern.toLowerCase(Locale.ROOT).replace('u', 'y').replace('b', 'm');
      String order = text.replaceAll("[^dmy]", "").replaceAll("(.)\\1+", "$1");
      Matcher century = CENTURY.matcher(text);
      return new DateFormat(
          ORDERS.stream()
              .filter(order::startsWith)
              .findFirst()
              .orElseThrow(
                  () ->
                      new TypeConversionException(
                          "expected a format such as DD/MM/YYYY, MM/DD/YYYY or 20YY/MM/DD")),
          century.find() ? century.group(1) : "");
    }
  }

  /// Rewrites the date at the start of a text as ISO 8601. Returns any other text unchanged.
  ///
  /// @throws IllegalArgumentException if the date is ambiguous or does not exist
  static String toIso(String text, @Nullable DateFormat format) {
    Matcher date = DATE.matcher(text);
    if (!date.matches() || !Character.isDigit(date.group(4).charAt(0))) {
      return text;
    }
    List<String> parts = List.of(date.group(2), date.group(3), date.group(4));
    boolean hasYear = parts.stream().anyMatch(it -> it.matches("\\d{4}"));
    if (!hasYear && (format == null || format.century.isEmpty())) {
      throw Values.problem(
          text,
          "has no century; pass it with the order of the date, as in --date-format DD/MM/20YY or"
              + " --date-format MM/DD/19YY");
    }
    boolean isPlain = hasYear && (parts.getFirst().length() > 2 || parts.get(1).length() > 2);
    Set<LocalDate> readings = new HashSet<>();
    for (String order : ORDERS) {
      DateFormat candidate = format == null || isPlain ? new DateFormat(order, "") : format;
      candidate.read(parts).filter(it -> isOn(it, date.group(1))).ifPresent(readings::add);
    }
    if (readings.size() > 1) {
      throw Values.problem(
          text,
          "has an ambiguous order of day and month; pass --date-format DD/MM/YYYY or"
              + " --date-format MM/DD/YYYY");
    }
    if (readings.isEmpty()) {
      String where = format == null || isPlain ? "" : " in --date-format " + format.pattern();
      throw Values.problem(text, "is not a valid date" + where);
    }
    return readings.iterator().next() + (date.group(5) == null ? "" : " " + date.group(5));
  }

  private String pattern() {
    return String.join("/", order.split(""))
        .replace("d", "DD")
        .replace("m", "MM")
        .replace("y", century.isEmpty() ? "YYYY" : century + "YY");
  }

  private Optional<LocalDate> read(List<String> parts) {
    String year = parts.get(order.indexOf('y'));
    String fullYear = year.length() == 2 ? century + year : year;
    String day = parts.get(order.indexOf('d'));
    int month = month(parts.get(order.indexOf('m')));
    if (!fullYear.matches("\\d{4}") || !day.matches("\\d\\d?") || month < 1 || month > 12) {
      return Optional.empty();
    }
    return Optional.of(YearMonth.of(Integer.parseInt(fullYear), month))
        .filter(it -> it.isValidDay(Integer.parseInt(day)))
        .map(it -> it.atDay(Integer.parseInt(day)));
  }

  /// Reads a number or an English name. Returns 0 for anything else.
  private static int month(String part) {
    return part.matches("\\d\\d?")
        ? Integer.parseInt(part)
        : Arrays.stream(Month.values())
            .filter(it -> isCalled(it, part))
            .mapToInt(Month::getValue)
            .sum();
  }

  private static boolean isOn(LocalDate date, @Nullable String weekday) {
    return weekday == null || isCalled(date.getDayOfWeek(), weekday);
  }

  private static boolean isCalled(Enum<?> constant, String abbreviation) {
    return constant.name().startsWith(abbreviation.toUpperCase(Locale.ROOT));
  }
}
