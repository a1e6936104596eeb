package dengine.cli.flat;

import de.siegmar.fastcsv.reader.AbstractBaseCsvCallbackHandler;
import de.siegmar.fastcsv.reader.CsvParseException;
import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.FieldMismatchStrategy;
import dengine.cli.context.CommandException;
import dengine.cli.export.InputText;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/// A record of a CSV file.
///
/// @param number the line on which it starts, from 1
record CsvLine(long number, List<Field> fields) {
  /// Bounds the memory for a line. It is one more than a spreadsheet has, so that a longer line
  /// still differs from its header.
  private static final int MAX_COLUMNS = 16_385;

  /// @param isQuoted tells PostgreSQL's empty string from its null
  record Field(String text, boolean isQuoted) {}

  List<String> texts() {
    return fields.stream().map(field -> field.text.strip()).toList();
  }

  long filledFields() {
    return fields.stream().filter(field -> !field.text.isBlank()).count();
  }

  /// Passes a file's records to `action` until it returns false.
  ///
  /// @throws CommandException if the file cannot be decoded or parsed
  static void read(FlatFile file, CsvReader.CsvReaderBuilder format, Predicate<CsvLine> action)
      throws IOException {
    read(file, format, 1, action);
  }

  /// The same from a line on. The lines before it need not be valid CSV.
  static void read(
      FlatFile file, CsvReader.CsvReaderBuilder format, long start, Predicate<CsvLine> action)
      throws IOException {
    format
        .extraFieldStrategy(FieldMismatchStrategy.IGNORE)
        .missingFieldStrategy(FieldMismatchStrategy.IGNORE);
    Assembler assembler = new Assembler();
    try (InputText text = file.open()) {
      text.skipByteOrderMark();
      try (CsvReader<CsvLine> reader = format.build(assembler, text)) {
        reader.skipLines(Math.toIntExact(start - 1));
        Iterator<CsvLine> lines = reader.iterator();
        while (lines.hasNext() && action.test(lines.next())) {
          text.startObject();
        }
      } catch (CsvParseException malformed) {
        throw malformed.getCause() instanceof IllegalArgumentException cause
            ? file.invalid("line " + text.line(), cause.getMessage())
            : file.invalid(
                assembler.place(),
                "the field has no closing quote, has text after it, or is too long."
                    + " Write a quote inside a field as \"\"");
      }
    }
  }

  private static final class Assembler extends AbstractBaseCsvCallbackHandler<CsvLine> {
    private final List<Field> fields = new ArrayList<>();

    @Override
    protected void handleBegin(long line) {
      fields.clear();
    }

    @Override
    protected void handleField(int index, char[] chars, int offset, int length, boolean quoted) {
      if (index < MAX_COLUMNS) {
        fields.add(new Field(new String(chars, offset, length), quoted));
      }
    }

    @Override
    protected CsvLine buildRecord() {
      return new CsvLine(getStartingLineNumber(), List.copyOf(fields));
    }

    String place() {
      return "line " + getStartingLineNumber() + ", column " + (fields.size() + 1);
    }
  }
}
