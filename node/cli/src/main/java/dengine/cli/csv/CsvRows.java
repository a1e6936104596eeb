package dengine.cli.csv;

import dengine.cli.context.CommandException;
import dengine.cli.csv.FlatOptions.ApostropheChoice;
import dengine.proto.v1.RowChange;
import java.io.IOException;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.regex.Pattern;

/// Tells the rows of a CSV file from its titles and empty lines. Used once, by one thread.
final class CsvRows {
  private static final Pattern CLICKHOUSE_TEXT =
      Pattern.compile("String|UUID|(?:Nullable|LowCardinality|FixedString|Enum\\d+)\\(.+\\)");

  private final FlatFile file;
  private final CsvHeader header;
  private final Columns columns;
  private final OwnExport export;
  private final boolean hasTextKey;

  CsvRows(FlatFile file, CsvHeader header) throws IOException {
    this.file = file;
    this.header = header;
    export = new OwnExport(file, header);
    List<String> names = header.line().texts();
    if (file.options().apostrophes == FlatOptions.ApostropheChoice.REMOVE) {
      names = names.stream().map(Apostrophes::remove).toList();
    }
    columns = new Columns(file, names, header.line().number(), /* isJson= */ false);
    file.rejectUnknownIgnored(columns.lacking(file.options().ignoredColumns));
    hasTextKey = file.target().keyParts.stream().allMatch(part -> part.type().isText());
  }

  void forEach(ObjLongConsumer<RowChange> action) throws IOException {
    CsvFields fields = new CsvFields(file, header, export);
    long start = header.line().number();
    header.titles().stream().filter(line -> !line.isBlank()).forEach(this::skipTitle);
    DialectCheck check = file.options().dialect == null ? new DialectCheck(file, header) : null;
    CsvLine.read(
        file,
        header,
        line -> {
          if (line.number() > start && !isEmpty(line)) {
            if (check != null && !export.isVerbatim(line)) {
              check.accept(line);
            }
            if (line.number() == start + 1 && header.separator() == '\t') {
              rejectTypeNames(line);
            }
            action.accept(row(line, fields), line.number());
          } else if (line.number() > start && check != null) {
            check.skip(line);
          }
          return true;
        });
    fields.finish();
  }

  /// If all columns are text, no other check would notice ClickHouse's second header.
  private void rejectTypeNames(CsvLine line) {
    if (line.texts().stream().allMatch(CLICKHOUSE_TEXT.asMatchPredicate())) {
      throw file.invalid(
          "line " + line.number(),
          "it has the columns' types; remove it, or export the table as TabSeparatedWithNames");
    }
  }

  /// Only CSV comes from spreadsheets. Elsewhere, a blank line is a row or a part of a value.
  /// PostgreSQL writes `"",` for a row whose key is the empty string, and ` ,` for a space.
  private boolean isEmpty(CsvLine line) {
    if (!line.isBlank() || file.options().dialectOrCsv() != Dialect.CSV) {
      return false;
    }
    return !hasTextKey
        || header.isPadded()
        || line.fields().size() != columns.names().size()
        || line.fields().stream()
            .allMatch(it -> it.text().isEmpty() && (!it.isQuoted() || header.isQuoted()));
  }

  private RowChange row(CsvLine line, CsvFields fields) {
    int count = line.fields().size();
    int width = columns.names().size();
    // Even an empty extra field may mean that an unquoted separator has shifted the others.
    if (count != width) {
      throw file.invalid(
          "line " + line.number() + ", column " + (Math.min(count, width) + 1),
          ("the header has %s fields, but this line has %s. Quote the values that contain the"
                  + " separator, and remove lines that are not rows%s")
              .formatted(width, count, file.dialectAdvice()));
    }
    boolean isVerbatim = export.isVerbatim(line);
    if (!isVerbatim && repeatsHeader(line)) {
      throw file.invalid("line " + line.number(), "it repeats the header; remove it");
    }
    for (int column : columns.unnamed()) {
      if (!line.fields().get(column).text().isBlank()) {
        throw columns.unnamedValue(line.number(), column);
      }
    }
    return columns.row(
        line.number(),
        isVerbatim || file.options().apostrophes == ApostropheChoice.REMOVE,
        (column, type) ->
            fields.read(
                line.fields().get(column),
                type,
                isVerbatim,
                () -> columns.place(line.number(), column)));
  }

  /// The line must have as many fields as the header.
  private boolean repeatsHeader(CsvLine line) {
    for (int column = 0; column < line.fields().size(); column++) {
      String text = line.fields().get(column).text().strip().replace("\uFEFF", "");
      if (!text.equals(columns.names().get(column))) {
        return false;
      }
    }
    return true;
  }

  private void skipTitle(CsvLine line) {
    if (CsvHeader.declaration(line, header.separator()).isPresent()) {
      return;
    }
    if (resemblesRow(line)) {
      throw file.invalid(
          "line " + line.number(),
          "this may be a row, but the header is on line %s; move it below that, or remove it"
              .formatted(header.line().number()));
    }
    file.warnings()
        .accept(
            "%s, line %s: skipped the title %s"
                .formatted(
                    file.name(),
                    line.number(),
                    Values.quote(String.join(" ", line.texts()).strip())));
  }

  /// A spreadsheet pads a title with empty fields, so a single text does not count as a row.
  private boolean resemblesRow(CsvLine line) {
    boolean isFull = line.filledFields() >= header.line().filledFields();
    try {
      var _ = row(line, new CsvFields(file, header, export));
      return isFull || line.filledFields() > 1 || !hasTextKey;
    } catch (CommandException notARow) {
      return isFull && line.filledFields() > 2 && hasValidKey(line);
    }
  }

  private boolean hasValidKey(CsvLine line) {
    List<String> texts = line.texts();
    try {
      var _ =
          columns.key(
              line.number(), (column, _) -> column < texts.size() ? texts.get(column) : null);
      return true;
    } catch (CommandException invalid) {
      return false;
    }
  }
}
