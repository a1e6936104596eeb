package dengine.cli.export;

import static dengine.cli.export.JsonFields.require;

import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import com.google.gson.stream.JsonWriter;
import dengine.proto.v1.RowChange;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Reads the rows that `service export` writes, as a sequence of JSON objects or arrays of them.
///
/// @param name what messages call the file
/// @param table selects the rows to read, and is the table of rows that name none; null for all
public record RowFile(Path path, String name, @Nullable String table) implements RowSource {
  private static final List<String> FIELDS = List.of("table", "key", "value", "conversions");
  private static final String EXPECTED =
      "expected a JSON object with a table, a key and a value, as 'service export' writes it";

  @Override
  public void forEach(ObjLongConsumer<RowChange> action) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      InputText text =
          new InputText(in, ". If it is a backup, extract its rows with 'service export'");
      new JsonRows(this, text, EXPECTED + flatFileHint())
          .forEach(
              (json, line) -> {
                RowChange row = parse(text, json);
                if (table == null || table.equals(row.getTable())) {
                  action.accept(row, line);
                }
              });
    }
  }

  private String flatFileHint() {
    return ". For CSV or flat JSON, pass "
        + (table == null ? "--table and " : "")
        + "--key-columns";
  }

  private RowChange parse(InputText text, JsonReader json) throws IOException {
    RowChange.Builder row = RowChange.newBuilder();
    JsonFields fields = new JsonFields();
    json.beginObject();
    while (json.hasNext()) {
      String field = json.nextName();
      switch (field) {
        case "key" -> {
          require(row.getKey().isEmpty(), "key appears twice");
          row.setKey(copy(text, json));
        }
        case "value" -> {
          require(!row.hasValue(), "value appears twice");
          row.setValue(copy(text, json));
        }
        default -> fields.read(field, json);
      }
    }
    json.endObject();
    try {
      fields.requireOnly(FIELDS);
    } catch (IllegalArgumentException unknown) {
      throw new IllegalArgumentException(unknown.getMessage() + flatFileHint(), unknown);
    }
    fields.requireString("table");
    require(fields.has("table") || table != null, "table is missing; add it, or pass --table");
    require(!row.getKey().isEmpty(), "key is missing; that of a cell is null");
    require(row.hasValue(), "value is missing; to delete a row, use 'service delete'");
    if (fields.has("conversions")) {
      row.setConversions((int) fields.number("conversions", 10, 0, 255));
    }
    return row.setTable(fields.has("table") || table == null ? fields.text("table") : table)
        .build();
  }

  /// Keeps the digits of numbers, and repeated fields, for the server to check.
  private static String copy(InputText source, JsonReader json) throws IOException {
    StringWriter text = new StringWriter();
    JsonWriter out = new JsonWriter(text);
    int depth = 0;
    do {
      JsonToken token = json.peek();
      long line = source.line();
      switch (token) {
        case BEGIN_OBJECT -> {
          json.beginObject();
          out.beginObject();
          depth++;
        }
        case END_OBJECT -> {
          json.endObject();
          out.endObject();
          depth--;
        }
        case BEGIN_ARRAY -> {
          json.beginArray();
          out.beginArray();
          depth++;
        }
        case END_ARRAY -> {
          json.endArray();
          out.endArray();
          depth--;
        }
        case NAME -> out.name(json.nextName());
        case STRING -> out.value(json.nextString());
        case NUMBER -> out.jsonValue(json.nextString());
        case BOOLEAN -> out.value(json.nextBoolean());
        case NULL -> {
          json.nextNull();
          out.nullValue();
        }
        case END_DOCUMENT -> throw new EOFException();
      }
      require(source.line() == line, "the line ends in the middle of a string");
    } while (depth > 0);
    return JsonRows.escapeLoneSurrogates(text.toString());
  }
}
