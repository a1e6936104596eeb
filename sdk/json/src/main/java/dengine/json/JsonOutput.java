package dengine.json;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Prints JSON in UTF-8, without whitespace. Used by one thread, for one value.
final class JsonOutput {
  private static final int MAX_ARRAY_BYTES = Integer.MAX_VALUE - 8;

  /// Enough for a UUID or an instant, with its quotes.
  private static final int MAX_TEXT_BYTES = 38;

  private final Depth depth;
  private final Dialect dialect;
  private byte[] buffer = new byte[256];
  private int size;
  private boolean needsComma;
  private @Nullable Function<Object, Map<String, String>> unknownComponents;

  /// Gets each set that is written, and the keys of each map.
  @Nullable Consumer<Set<?>> setListener;

  /// See [DefaultMarks].
  boolean writesMarks;

  /// The components that are left out if that does not change their values.
  @Nullable OmittedComponents omitted;

  JsonOutput(Dialect dialect) {
    this.dialect = dialect;
    this.depth = new Depth(dialect);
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
  }

  void open(char opening) throws JsonException {
    depth.descend();
    separate();
    put(opening);
    needsComma = false;
  }

  void close(char closing) {
    depth.ascend();
    put(closing);
    needsComma = true;
  }

  void name(String name) throws JsonException {
    string(name);
    put(':');
    needsComma = false;
  }

  void name(FieldName name) {
    separate();
    put(name.json());
    needsComma = false;
  }

  /// Writes a [mark][DefaultMarks], after a name.
  void mark() {
    put(DefaultMarks.FIRST);
    put(DefaultMarks.SECOND);
  }

  /// Sets what returns the JSON of an object's unknown components, by their names.
  void appendToObjects(Function<Object, Map<String, String>> components) {
    unknownComponents = components;
  }

  void unknownComponentsOf(Object object) throws JsonException {
    if (unknownComponents != null) {
      for (Map.Entry<String, String> component : unknownComponents.apply(object).entrySet()) {
        name(component.getKey());
        json(component.getValue());
      }
    }
  }

  /// Writes a value that is already JSON.
  void json(String value) {
    separate();
    put(value.getBytes(StandardCharsets.UTF_8));
  }

  /// @param literal only ASCII
  void literal(String literal) {
    separate();
    putAscii(literal);
  }

  void string(UUID id) {
    int start = openText();
    closeText(Ascii.print(id, buffer, start));
  }

  /// @param time a [usual][IsoTimes#isUsual] one
  void string(Instant time) {
    int start = openText();
    closeText(IsoTimes.print(time, buffer, start));
  }

  private int openText() {
    separate();
    reserve(MAX_TEXT_BYTES);
    buffer[size] = '"';
    return size + 1;
  }

  private void closeText(int end) {
    buffer[end] = '"';
    size = end + 1;
  }

  void string(String value) throws JsonException {
    separate();
    put('"');
    int index = putPlain(value, 0);
    while (index < value.length()) {
      int point = value.codePointAt(index);
      index += Character.charCount(point);
      boolean isUnpaired = point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE;
      if (point < 0x80 || isUnpaired || point == 0x2028 || point == 0x2029) {
        escape(point);
      } else {
        putUtf8(point);
      }
      if (index < value.length() && value.charAt(index) < 0x80) {
        index = putPlain(value, index);
      }
    }
    put('"');
  }

  /// Writes the characters that stand for themselves, and returns the index of the first other one.
  private int putPlain(String value, int from) {
    reserve(value.length() - from);
    byte[] bytes = buffer;
    int offset = size - from;
    int index = from;
    for (; index < value.length(); index++) {
      char next = value.charAt(index);
      if (next < ' ' || next >= 0x80 || next == '"' || next == '\\') {
        break;
      }
      bytes[offset + index] = (byte) next;
    }
    size = offset + index;
    return index;
  }

  byte[] toBytes() {
    return Arrays.copyOf(buffer, size);
  }

  private void separate() {
    if (needsComma) {
      put(',');
    }
    needsComma = true;
  }

  private void escape(int point) throws JsonException {
    if (Character.isSurrogate((char) point) && dialect == Dialect.RELEASED) {
      throw new JsonException("the string has an unpaired surrogate, which UTF-8 cannot encode");
    }
    int escape = "\"\\\b\f\n\r\t".indexOf(point);
    if (escape >= 0) {
      put('\\');
      put("\"\\bfnrt".charAt(escape));
    } else {
      putAscii("\\u" + Integer.toHexString(0x10000 | point).substring(1));
    }
  }

  private void putUtf8(int point) {
    int following = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    reserve(1 + following);
    int rest = point;
    for (int at = size + following; at > size; at--, rest >>= 6) {
      buffer[at] = (byte) (0x80 | (rest & 0x3f));
    }
    buffer[size] = (byte) ((0xff80 >> following) | rest);
    size += 1 + following;
  }

  @SuppressWarnings("deprecation") // it drops the high bytes, and so is a plain copy
  private void putAscii(String text) {
    reserve(text.length());
    text.getBytes(0, text.length(), buffer, size);
    size += text.length();
  }

  private void put(byte[] bytes) {
    reserve(bytes.length);
    System.arraycopy(bytes, 0, buffer, size, bytes.length);
    size += bytes.length;
  }

  private void put(int oneByte) {
    reserve(1);
    buffer[size++] = (byte) oneByte;
  }

  private void reserve(int bytes) {
    if (bytes > buffer.length - size) {
      grow(bytes);
    }
  }

  private void grow(int bytes) {
    int doubled = (int) Math.min(MAX_ARRAY_BYTES, 2L * buffer.length);
    buffer = Arrays.copyOf(buffer, Math.max(doubled, Math.addExact(size, bytes)));
  }
}
