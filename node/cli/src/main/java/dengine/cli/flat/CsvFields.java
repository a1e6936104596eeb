package dengine.cli.flat;

import java.math.BigDecimal;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Interprets what CSV itself leaves open: nulls, padding and the notation of numbers. Used for one
/// file, by one thread.
final class CsvFields {
  /// How a spreadsheet saves a long number, even if it was a phone number or a barcode.
  private static final Pattern ROUNDED = Pattern.compile("-?\\d(?:[.,]\\d+)?E\\+\\d\\d");

  private static final Pattern ESCAPE = Pattern.compile("\\\\[\\\\bfnrtv]");

  private final FlatFile file;
  private final boolean isPadded;
  private final boolean mayHaveEscapes;
  private final CsvNumbers numbers;
  private boolean hasWarnedOfNull;

  CsvFields(FlatFile file, CsvHeader header) {
    this.file = file;
    isPadded = header.isPadded();
    mayHaveEscapes = header.separator() == '\t' && !file.options().hasLiteralBackslashes;
    numbers = new CsvNumbers(file, header.separator());
  }

  /// Returns the text for [Values], or null.
  ///
  /// @throws IllegalArgumentException if the field is ambiguous
  @Nullable String read(CsvLine.Field field, ValueType type, Supplier<String> place) {
    boolean isExact = type.isText() && (field.isQuoted() || !isPadded);
    String text = isExact ? field.text() : field.text().strip();
    if ((text.isEmpty() && !type.isText()) || (!field.isQuoted() && isNull(text, type, place))) {
      return null;
    }
    if (mayHaveEscapes && !field.isQuoted() && ESCAPE.matcher(text).find()) {
      throw Values.problem(
          text,
          "may have the escapes of PostgreSQL's text format; save the file as CSV with commas,"
              + " or pass --literal-backslashes");
    }
    if (!file.target().allowsLossy && hasLostDigits(text, type)) {
      throw Values.problem(
          text,
          "looks like a number that a spreadsheet has rounded; save the column with all its"
              + " digits, or pass --allow-lossy");
    }
    return type.isNumber() ? numbers.read(text, type, place) : text;
  }

  private static boolean hasLostDigits(String text, ValueType type) {
    return !type.isFloating()
        && ROUNDED.matcher(text).matches()
        && (!type.isNumber() || new BigDecimal(text.replace(',', '.')).scale() < 0);
  }

  private boolean isNull(String text, ValueType type, Supplier<String> place) {
    if (file.options().nullText != null) {
      return text.equals(file.options().nullText);
    }
    if (!text.equals("\\N") && !text.equalsIgnoreCase("NULL")) {
      return text.isEmpty();
    }
    if (!type.isText()) {
      return Names.matches(text, type.parts.keySet()).isEmpty();
    }
    if (text.equals("\\N")) {
      throw new IllegalArgumentException(
          "\\N is ambiguous; pass --null '\\N' if it means null, or --null '' if it is text");
    }
    if (!hasWarnedOfNull) {
      hasWarnedOfNull = true;
      file.warnings()
          .accept(
              "%s, %s: %s is read as text; pass --null %s if it means null"
                  .formatted(file.name(), place.get(), text, text));
    }
    return false;
  }

  /// See [CsvNumbers#finish].
  void finish() {
    numbers.finish();
  }
}
