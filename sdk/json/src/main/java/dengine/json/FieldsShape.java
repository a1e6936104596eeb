package dengine.json;

import java.io.IOException;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A record or a sealed interface without its class, as a map by stored names.
final class FieldsShape implements Shape {
  private record Field(String stored, FieldName name, Shape shape, SchemaJson.Part part) {}

  /// The fields of one value, which unlike the entries of a map have no meaningful order.
  final class Values extends AbstractMap<String, @Nullable Object> {
    private final Map<String, @Nullable Object> fields;

    private Values(Map<String, @Nullable Object> fields) {
      this.fields = fields;
    }

    @Override
    public Set<Map.Entry<String, @Nullable Object>> entrySet() {
      return fields.entrySet();
    }

    /// Whether the application would read something else if one of these fields were left out.
    boolean needs(String stored) {
      SchemaJson.Part part = Objects.requireNonNull(byStoredName.get(stored)).part;
      return !isVariant
          && part.isLive()
          && !SchemaValues.isDefault(fields.get(stored), part.type());
    }
  }

  private final boolean isVariant;
  private final Set<String> columns;

  // Filled before the shape is shared. Not in the constructor, because a type may contain itself.
  private final Map<String, Field> byStoredName = new HashMap<>();
  private final Map<String, Field> byName = new LinkedHashMap<>();
  private final List<Field> required = new ArrayList<>();

  /// @param isVariant whether a value has exactly one of the fields
  /// @param columns see [SchemaJson]
  FieldsShape(boolean isVariant, Set<String> columns) {
    this.columns = columns;
    this.isVariant = isVariant;
  }

  void add(String stored, SchemaJson.Part part, Shape shape) {
    String name = Objects.requireNonNullElse(part.name(), stored);
    Field field = new Field(stored, new FieldName(name), shape, part);
    byStoredName.put(stored, field);
    byName.put(name, field);
    if (part.isRequired() && !isVariant) {
      required.add(field);
    }
  }

  @Override
  public Object read(JsonInput in) throws IOException {
    Map<String, @Nullable Object> values = new LinkedHashMap<>();
    for (boolean more = in.open('{', '}'); more; more = in.more('}')) {
      Field field = field(in);
      if (field == null) {
        continue;
      }
      if (values.containsKey(field.stored)) {
        throw new JsonException("the field appears twice").in(field.name.text());
      }
      try {
        values.put(field.stored, in.value(field.shape));
      } catch (JsonException problem) {
        throw problem.in(field.name.text());
      }
    }
    for (Field field : required) {
      if (!values.containsKey(field.stored)) {
        throw JsonException.missingField(field.name.text());
      }
    }
    if (isVariant) {
      // A tool with columns, such as DuckDB, writes null for the other variants.
      values.values().removeIf(Objects::isNull);
      if (values.size() != 1) {
        throw new JsonException("expected exactly one of the variants " + byName.keySet());
      }
    }
    return new Values(values);
  }

  /// Reads a name. Returns null if it has skipped an empty column of another type.
  private @Nullable Field field(JsonInput in) throws IOException {
    String name = in.name();
    Field field = byName.get(name);
    field = field == null ? byStoredName.get(name) : field;
    if (field == null && !(columns.contains(name) && in.skipNull())) {
      throw new JsonException(
          "unknown %s %s; the schema has %s"
              .formatted(
                  isVariant ? "variant" : "field", JsonException.quote(name), byName.keySet()));
    }
    return field;
  }

  @Override
  public void write(Object value, JsonOutput out) throws IOException {
    out.open('{');
    for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
      Field field = Objects.requireNonNull(byStoredName.get(entry.getKey()));
      try {
        out.name(field.name);
        out.value(field.shape, entry.getValue());
      } catch (JsonException problem) {
        throw problem.in(field.name.text());
      }
    }
    out.close('}');
  }

  @Override
  public long digest(Object value, Digest digest) {
    throw new UnsupportedOperationException("rows are hashed as bytes");
  }
}
