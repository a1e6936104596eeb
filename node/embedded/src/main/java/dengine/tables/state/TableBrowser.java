package dengine.tables.state;

import dengine.api.InvalidRequestException;
import dengine.json.Json;
import dengine.json.TypeGraph;
import dengine.machine.service.Page;
import dengine.tables.schema.StateType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Reads the rows of a service as JSON, for operators. Thread-safe.
public final class TableBrowser {

  /// A row; a cell has the key `null`.
  public record JsonRow(String key, String value) {}

  private final Map<String, TableKeys> tables = new LinkedHashMap<>();
  private final Map<String, Json<@Nullable Object>> keyFormats = new ConcurrentHashMap<>();

  public TableBrowser(StateType<?> type) {
    type.tables().forEach(table -> tables.put(table.name(), TableKeys.of(table)));
  }

  /// The number of rows in each table and cell.
  public Map<String, Long> sizes(RowReader stored) {
    Map<String, Long> sizes = new LinkedHashMap<>();
    CallRows rows = CallRows.ofQuery(stored);
    tables.forEach(
        (name, table) -> {
          byte[] sizeKey = table.sizeKey();
          long ofCell = sizeKey == null && rows.get(table.prefix()) != null ? 1 : 0;
          sizes.put(name, sizeKey == null ? ofCell : rows.size(sizeKey));
        });
    return sizes;
  }

  private TableKeys table(String name) {
    TableKeys table = tables.get(name);
    if (table == null) {
      throw new InvalidRequestException("the service has no such table, only " + tables.keySet());
    }
    return table;
  }

  private Json<@Nullable Object> keyFormat(TableKeys table) {
    return keyFormats.computeIfAbsent(
        table.type().name(), unused -> Json.value(table.type().keyType()));
  }

  /// Converts a key to the start of a page.
  ///
  /// @param json a string need not be quoted
  /// @throws InvalidRequestException if it is not a key of that table
  public byte[] position(String name, String json) {
    TableKeys table = table(name);
    if (table.sizeKey() == null) {
      throw new InvalidRequestException(name + " is a cell, which has no keys");
    }
    try {
      return table.keys().encode(new byte[0], Objects.requireNonNull(parseKey(table, json)));
    } catch (IOException | IllegalArgumentException | NullPointerException invalid) {
      throw new InvalidRequestException(
          "not a key of %s: %s".formatted(name, invalid.getMessage()));
    }
  }

  private @Nullable Object parseKey(TableKeys table, String json) throws IOException {
    Json<@Nullable Object> format = keyFormat(table);
    boolean isQuoted = json.startsWith("\"");
    TypeGraph.Kind kind = format.describe().root().kind();
    boolean isText = kind != TypeGraph.Kind.RECORD && kind != TypeGraph.Kind.VARIANTS;
    return format.decode(
        isText && !isQuoted
            ? Json.value(String.class).encode(json)
            : json.getBytes(StandardCharsets.UTF_8));
  }

  /// Reads a page of a table.
  ///
  /// @param onlyFirst whether to read only the row at the start of the page
  public Page<JsonRow> rows(
      RowReader stored, String name, Page.Request request, boolean onlyFirst) {
    TableKeys table = table(name);
    byte[] prefix = table.prefix();
    byte[] from = Keys.concat(prefix, request.from());
    Page.Builder<JsonRow> page = new Page.Builder<>(request);
    stored.forEach(
        from,
        onlyFirst ? Keys.after(from) : Keys.endOf(prefix),
        (key, value) -> {
          String json = new String(value, 1, value.length - 1, StandardCharsets.UTF_8);
          byte[] position = Arrays.copyOfRange(key, prefix.length, key.length);
          return page.add(position, new JsonRow(keyAsJson(table, position), json), value.length);
        });
    return page.build();
  }

  private String keyAsJson(TableKeys table, byte[] position) {
    if (table.sizeKey() == null) {
      return "null";
    }
    try {
      byte[] json = keyFormat(table).encode(table.keys().decode(position, 0));
      return new String(json, StandardCharsets.UTF_8);
    } catch (IOException | RuntimeException ofOtherRelease) {
      return "{\"undecodable\":\"" + HexFormat.of().formatHex(position) + "\"}";
    }
  }
}
