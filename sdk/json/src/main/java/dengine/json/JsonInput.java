package dengine.json;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A parser for exactly the syntax of RFC 8259. Used by one thread, for one value.
final class JsonInput {
  static final Pattern NUMBER =
      Pattern.compile("-?(?:0|[1-9][0-9]*+)(?:\\.[0-9]++)?(?:[eE][+-]?[0-9]++)?");

  private static final Pattern ZERO = Pattern.compile("0(?:\\.0++)?");
  private static final int END = -1;
  private static final int BUFFER_CHARS = 8192;

  private record Earlier(Object value, Object kind) {}

  private final Dialect dialect;
  private final @Nullable Reader source;
  private final char[] buffer;
  private final StringBuilder token = new StringBuilder();

  /// What a [SharedShape] may refer to, by number.
  private final List<@Nullable Earlier> earlier = new ArrayList<>();

  private int opened;
  private int position;
  private int limit;
  private long consumed;
  private int depth;
  private @Nullable BiConsumer<Object, String> unknownListener;

  /// Whether records may have additional components; see [Json#decodeResponse].
  boolean isResponse;

  /// Whether the input is only being verified; see [ReadBack].
  boolean isTrial;

  /// Whether such a component has been skipped.
  boolean hasSkipped;

  private JsonInput(Dialect dialect, @Nullable Reader source, char[] buffer, int limit) {
    this.dialect = dialect;
    this.source = source;
    this.buffer = buffer;
    this.limit = limit;
  }

  static JsonInput of(Dialect dialect, byte[] utf8) throws JsonException {
    return of(dialect, utf8, 0);
  }

  static JsonInput of(Dialect dialect, byte[] utf8, int from) throws JsonException {
    try {
      CharBuffer text =
          StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8).position(from));
      return new JsonInput(dialect, null, text.array(), text.limit());
    } catch (CharacterCodingException malformed) {
      throw new JsonException("the JSON is not valid UTF-8", malformed);
    }
  }

  static JsonInput of(Dialect dialect, InputStream in) {
    Reader source = new InputStreamReader(in, StandardCharsets.UTF_8.newDecoder());
    return new JsonInput(dialect, source, new char[BUFFER_CHARS], 0);
  }

  Dialect dialect() {
    return dialect;
  }

  @Nullable Object value(Shape shape) throws IOException {
    return skipNull() ? shape.ofNull() : shape.read(this);
  }

  boolean skipNull() throws IOException {
    if (peek() != 'n') {
      return false;
    }
    word("null");
    return true;
  }

  /// Enters an array or an object, and returns whether it has a first element.
  boolean open(char opening, char closing) throws IOException {
    expect(opening);
    opened++;
    if (++depth > dialect.maxReadDepth) {
      throw JsonException.tooDeep(dialect.maxReadDepth);
    }
    return !close(closing);
  }

  /// The number of arrays and objects that have begun.
  int opened() {
    return opened;
  }

  /// The number of characters so far.
  long length() {
    return consumed + position;
  }

  void remember(int number, Object value, Object kind) {
    if (isTrial && length() > ReadBack.MAX_CHARS) {
      return;
    }
    while (earlier.size() <= number) {
      earlier.add(null);
    }
    earlier.set(number, new Earlier(value, kind));
  }

  Object earlier(String number, Object kind) throws JsonException {
    double index = Double.parseDouble(number);
    Earlier found = index < earlier.size() && index % 1 == 0 ? earlier.get((int) index) : null;
    if (found == null && isTrial && index <= opened) {
      return ReadBack.DROPPED;
    }
    if (found == null || !found.kind().equals(kind)) {
      throw new JsonException(
          "the number %s does not refer to an earlier value of this type; has the type changed?"
              .formatted(JsonException.quote(number)));
    }
    return found.value();
  }

  /// Returns whether another element follows, and leaves the array or object if not.
  boolean more(char closing) throws IOException {
    if (peek() == ',') {
      position++;
      return true;
    }
    if (close(closing)) {
      return false;
    }
    throw expected("',' or '" + closing + "'");
  }

  String name() throws IOException {
    String name = string();
    expect(':');
    return name;
  }

  String string() throws IOException {
    if (peek() != '"') {
      throw expected("a string");
    }
    position++;
    token.setLength(0);
    for (int next = current(); next != '"'; next = current()) {
      if (next < ' ') {
        throw expected("the rest of the string, with control characters escaped");
      }
      position++;
      token.append(next == '\\' ? escaped() : (char) next);
    }
    position++;
    return token.toString();
  }

  /// The text of a string, a number or a boolean.
  String scalar(String description) throws IOException {
    int first = peek();
    if (first == '"') {
      return string();
    }
    if (first == 't' || first == 'f') {
      return word(first == 't' ? "true" : "false");
    }
    token.setLength(0);
    for (int next = first; "0123456789+-.eE".indexOf(next) >= 0; next = current()) {
      token.append((char) next);
      position++;
    }
    if (token.length() == 0) {
      throw expected(description);
    }
    String number = token.toString();
    if (!isNumber(number)) {
      throw new JsonException(JsonException.quote(number) + " is not a JSON number");
    }
    return number;
  }

  static boolean isNumber(String text) {
    boolean digits = !text.isEmpty() && text.charAt(0) != '0';
    for (int i = 0; digits && i < text.length(); i++) {
      digits = text.charAt(i) >= '0' && text.charAt(i) <= '9';
    }
    return digits || NUMBER.matcher(text).matches();
  }

  /// Skips what a newer release writes for a field that it does not use. Returns false, and leaves
  /// the parser unusable, if the value is anything else.
  boolean skipDefault() throws IOException {
    if (skipNull()) {
      return true;
    }
    if (dialect == Dialect.RELEASED) {
      return false;
    }
    return switch (peek()) {
      case '[' -> !open('[', ']');
      case '{' -> !open('{', '}');
      case '"' -> Set.of("", "\0").contains(string());
      case 'f' -> word("false").equals("false");
      default -> ZERO.matcher(scalar("a value")).matches();
    };
  }

  void skipValue() throws IOException {
    int first = peek();
    if (first == '{' || first == '[') {
      char closing = first == '{' ? '}' : ']';
      for (boolean more = open((char) first, closing); more; more = more(closing)) {
        if (first == '{') {
          var unused = name();
        }
        skipValue();
      }
    } else if (!skipNull()) {
      var unused = scalar("a value");
    }
  }

  /// The current position, for [#copySince]. Not for a stream.
  int offset() {
    return position;
  }

  void copySince(int offset, StringBuilder target) {
    target.append(buffer, offset, position - offset);
  }

  /// Sets what gets each object of a row that has unknown components, with their JSON.
  void reportUnknown(BiConsumer<Object, String> listener) {
    unknownListener = listener;
  }

  boolean reportsUnknown() {
    return unknownListener != null;
  }

  void foundUnknown(Object object, String json) {
    Objects.requireNonNull(unknownListener).accept(object, json);
  }

  void end() throws IOException {
    if (peek() != END) {
      throw expected("the end of the JSON");
    }
  }

  /// The first character of the next token.
  int peek() throws IOException {
    int next = current();
    while (next == ' ' || next == '\n' || next == '\r' || next == '\t') {
      position++;
      next = current();
    }
    return next;
  }

  JsonException expected(String what) throws IOException {
    int next = current();
    String found = next == END ? "the end" : JsonException.quote(String.valueOf((char) next));
    return new JsonException(
        "expected %s at character %d, but found %s"
            .formatted(what, consumed + position + 1, found));
  }

  private boolean close(char closing) throws IOException {
    if (peek() != closing) {
      return false;
    }
    position++;
    depth--;
    return true;
  }

  private void expect(char wanted) throws IOException {
    if (peek() != wanted) {
      throw expected("'" + wanted + "'");
    }
    position++;
  }

  private String word(String word) throws IOException {
    for (int i = 0; i < word.length(); i++) {
      if (current() != word.charAt(i)) {
        throw expected(word);
      }
      position++;
    }
    return word;
  }

  private char escaped() throws IOException {
    int kind = "\"\\/bfnrtu".indexOf(current());
    if (kind < 0) {
      throw expected("an escape sequence");
    }
    if (buffer[position++] != 'u') {
      return "\"\\/\b\f\n\r\t".charAt(kind);
    }
    int code = 0;
    for (int i = 0; i < 4; i++) {
      int next = current();
      int digit = next > 'f' ? -1 : Character.digit(next, 16);
      if (digit < 0) {
        throw expected("a hexadecimal digit");
      }
      position++;
      code = code * 16 + digit;
    }
    return (char) code;
  }

  private int current() throws IOException {
    if (position == limit && source != null) {
      consumed += limit;
      position = 0;
      limit = Math.max(0, source.read(buffer));
    }
    return position < limit ? buffer[position] : END;
  }
}
