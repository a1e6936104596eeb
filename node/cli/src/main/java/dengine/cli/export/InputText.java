package dengine.cli.export;

import dengine.engine.memory.MemoryShare;
import dengine.engine.spi.MemoryBudget;
import dengine.raft.Entry;
import dengine.tls.text.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Decodes CSV or a sequence of JSON documents, and counts its lines. Not thread-safe.
///
/// A strict JSON parser reads only one document. Each read therefore stops after a closing bracket
/// or a line, so that the parser never buffers the next document, and an error has the right line.
public final class InputText extends Reader {
  private static final int BUFFER_SIZE = 8192;

  /// The advice for a file that may have all its rows or keys inside one object.
  public static final String UNWRAP =
      "If one object wraps all records, extract them first, as with jq -c '.FIELD[]'"
          + " in jq 1.7 or later (older versions round large numbers)";

  /// Fits the largest value that a node accepts, even if JSON escapes each of its bytes.
  private static final long MAX_OBJECT_CHARS = 7L * Entry.MAX_PAYLOAD_BYTES;

  private static final long MAX_OBJECT_WEIGHT =
      MemoryShare.INPUT_RECORD.of(MemoryBudget.wholeHeap());

  /// A parser needs about as much memory for one more element as for this many characters.
  private static final int ELEMENT_WEIGHT = 16;

  private final InputStream in;
  private final String binaryAdvice;
  private final CharsetDecoder decoder;
  private final ByteBuffer bytes = ByteBuffer.allocate(BUFFER_SIZE);
  private final CharBuffer chars = CharBuffer.allocate(BUFFER_SIZE).flip();
  private long line = 1;
  private char previous;
  private long objectChars;
  private long objectElements;
  private boolean ascii = true;
  private boolean truncated;

  /// @param binaryAdvice ends the message about bytes that are not text
  InputText(InputStream in, String binaryAdvice) throws IOException {
    this(in, null, binaryAdvice);
  }

  /// Decodes a stream in the encoding of its byte-order mark, or else in the given one or UTF-8.
  public InputText(InputStream in, @Nullable Charset charset, String binaryAdvice)
      throws IOException {
    this.binaryAdvice = binaryAdvice;
    this.in = in;
    byte[] start = in.readNBytes(4);
    Charset unmarked = charset == null ? StandardCharsets.UTF_8 : charset;
    decoder = TextFile.markedCharset(start).orElse(unmarked).newDecoder();
    bytes.put(start);
  }

  /// Skips a byte order mark, if one is next.
  public void skipByteOrderMark() throws IOException {
    if (fill() && chars.charAt(0) == '\uFEFF') {
      chars.get();
    }
  }

  /// The encoding in which the text is read.
  public Charset charset() {
    return decoder.charset();
  }

  /// The line of the last character that was read.
  public long line() {
    return line;
  }

  /// Whether the documents so far had only ASCII characters.
  boolean isAscii() {
    return ascii;
  }

  /// Describes a failure of the parser.
  String syntaxProblem() {
    return truncated
        ? "the input ends in the middle of a JSON document; save it again"
        : "not valid JSON";
  }

  /// Restarts the size limit, which applies to each key or row.
  public void startObject() {
    objectChars = 0;
    objectElements = 0;
  }

  /// Skips whitespace and byte-order marks. Returns the first character of the next document
  /// without consuming it, or -1 at the end.
  public int nextDocument() throws IOException {
    while (fill()) {
      char next = take();
      if (next != '\uFEFF' && !Character.isWhitespace(next)) {
        chars.position(chars.position() - 1);
        return next;
      }
    }
    return -1;
  }

  @Override
  public int read(char[] into, int offset, int length) throws IOException {
    int count = 0;
    while (count < length && fill()) {
      char next = take();
      into[offset + count++] = next;
      ascii &= next < 0x80;
      objectElements += next == ',' || next == '[' || next == '{' ? 1 : 0;
      if (next == '}' || next == ']' || next == '\n' || next == '\r') {
        break;
      }
    }
    objectChars += count;
    checkSize();
    truncated = count == 0 && length > 0;
    return truncated ? -1 : count;
  }

  private void checkSize() {
    if (objectChars > MAX_OBJECT_CHARS) {
      throw new IllegalArgumentException(
          "the record is longer than %s MiB. %s".formatted(MAX_OBJECT_CHARS >> 20, UNWRAP));
    }
    if (objectChars + ELEMENT_WEIGHT * objectElements > MAX_OBJECT_WEIGHT) {
      throw new IllegalArgumentException(
          ("the record is too large for this command's heap. %s. A node accepts values up to"
                  + " limits.max_request_size; if this one fits, set DENGINE_OPTS=-Xmx%sm")
              .formatted(UNWRAP, 4 * (MemoryBudget.wholeHeap().heapBytes() >> 20)));
    }
  }

  private char take() {
    char next = chars.get();
    if (previous == '\n' || (previous == '\r' && next != '\n')) {
      line++;
    }
    previous = next;
    if (next == 0) {
      // Such as UTF-16 without a byte-order mark.
      throw new IllegalArgumentException(notText(", because it has a zero character"));
    }
    return next;
  }

  private String notText(String why) {
    return "not valid %s text%s; save the file as uncompressed UTF-8%s"
        .formatted(charset(), why, binaryAdvice);
  }

  /// Unlike an `InputStreamReader`, this returns the text before an invalid byte first.
  private boolean fill() throws IOException {
    if (!chars.hasRemaining()) {
      bytes.put(in.readNBytes(bytes.remaining())).flip();
      CoderResult result = decoder.decode(bytes, chars.clear(), false);
      bytes.compact();
      if (!chars.flip().hasRemaining() && bytes.position() > 0) {
        line += previous == '\n' ? 1 : 0;
        throw new IllegalArgumentException(
            result.isError()
                ? notText("")
                : "the input ends in the middle of a character; save it again");
      }
    }
    return chars.hasRemaining();
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
