package dengine.json;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Prints JSON without whitespace. Used by one thread, for one value.
final class JsonOutput {
  private static final int BUFFER_CHARS = 8192;

  final Visit visit;

  private final Dialect dialect;
  private final @Nullable OutputStream sink;
  private final StringBuilder text = new StringBuilder(128);
  private boolean needsComma;
  private long opened;
  private long references;
  private long drained;
  private @Nullable Function<Object, @Nullable String> unknownComponents;

  /// @param sink null to collect the text for [#toBytes]
  JsonOutput(Dialect dialect, @Nullable OutputStream sink) {
    this.dialect = dialect;
    this.sink = sink;
    this.visit = new Visit(dialect);
  }

  Dialect dialect() {
    return dialect;
  }

  void value(Shape shape, @Nullable Object value) throws IOException {
    if (value == null) {
      var unused = shape.ofNull(); // fails for a primitive
      literal("null");
    } else {
      shape.write(value, this);
    }
    if (text.length() >= BUFFER_CHARS) {
      drain();
    }
  }

  /// The number of arrays and objects that have begun.
  long opened() {
    return opened;
  }

  void open(char opening) throws JsonException {
    opened++;
    visit.descend();
    separate();
    text.append(opening);
    needsComma = false;
  }

  void close(char closing) {
    visit.ascend();
    text.append(closing);
    needsComma = true;
  }

  void name(String name) throws JsonException {
    string(name);
    text.append(':');
    needsComma = false;
  }

  /// Sets what returns the JSON of an object's unknown components, or null if it has none.
  void appendToObjects(Function<Object, @Nullable String> components) {
    unknownComponents = components;
  }

  void unknownComponentsOf(Object object) {
    String json = unknownComponents == null ? null : unknownComponents.apply(object);
    if (json != null) {
      literal(json);
    }
  }

  /// Refers to an earlier array or object.
  void reference(long number) {
    references++;
    literal(Long.toString(number));
  }

  long references() {
    return references;
  }

  /// The number of characters so far.
  long length() {
    return drained + text.length();
  }

  void literal(String literal) {
    separate();
    text.append(literal);
  }

  void string(String value) throws JsonException {
    separate();
    text.append('"');
    int index = 0;
    while (index < value.length()) {
      int point = value.codePointAt(index);
      character(point);
      index += Character.charCount(point);
    }
    text.append('"');
  }

  void drain() throws IOException {
    if (sink != null) {
      sink.write(toBytes());
      drained += text.length();
      text.setLength(0);
    }
  }

  byte[] toBytes() {
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  private void separate() {
    if (needsComma) {
      text.append(',');
    }
    needsComma = true;
  }

  private void character(int point) throws JsonException {
    boolean unpaired = point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE;
    if (unpaired && dialect == Dialect.RELEASED) {
      throw new JsonException("the string has an unpaired surrogate, which UTF-8 cannot encode");
    }
    int escape = point > '\\' ? -1 : "\"\\\b\f\n\r\t".indexOf(point);
    if (escape >= 0) {
      text.append('\\').append("\"\\bfnrt".charAt(escape));
    } else if (point < ' ' || unpaired || point == 0x2028 || point == 0x2029) {
      text.append("\\u").append(Integer.toHexString(0x10000 | point), 1, 5);
    } else {
      text.appendCodePoint(point);
    }
  }
}
