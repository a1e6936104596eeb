package dengine.json;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/// Any JSON, as maps, lists and strings.
final class UntypedShape implements Shape {
  /// A number or a boolean.
  record Literal(String text) {}

  private final Shape object =
      SchemaShapes.container(
          Objects.requireNonNull(Scalars.of(String.class)), this, LinkedHashMap::new);
  private final Shape array = SchemaShapes.container(this, null, ArrayList::new);

  @Override
  public Object read(JsonInput in) throws IOException {
    return switch (in.peek()) {
      case '{' -> object.read(in);
      case '[' -> array.read(in);
      case '"' -> in.string();
      default -> new Literal(in.scalar("a value"));
    };
  }

  @Override
  public void write(Object value, JsonOutput out) throws IOException {
    if (value instanceof Literal literal) {
      out.literal(literal.text());
    } else if (value instanceof String text) {
      out.string(text);
    } else {
      (value instanceof Map ? object : array).write(value, out);
    }
  }

  @Override
  public long digest(Object value, Digest digest) {
    throw new UnsupportedOperationException("rows are hashed as bytes");
  }
}
