package dengine.cli.export;

import dengine.api.Bytes;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.cli.output.Encoding;
import dengine.kv.Limits;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reads a file of JSON Lines, one line at a time.
///
/// @param name what messages call the file
/// @param prefix selects the keys to read
public record ExportFile(Path path, String name, Bytes prefix) {
  private static final String BOM = "\uFEFF";
  private static final int SNIFFED_BYTES = 4096;

  /// Fits the largest possible value in Base64.
  private static final int MAX_LINE_BYTES = 2 * Limits.LONGEST_VALUE;

  /// Whether the file starts like JSON. An etcd snapshot starts with zero bytes.
  public boolean isJson() throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      String start = trim(new String(in.readNBytes(SNIFFED_BYTES), StandardCharsets.UTF_8));
      return start.startsWith("{") || start.startsWith("[");
    }
  }

  /// Checks every line, and returns the number of selected keys.
  public int validate() {
    Set<Bytes> keys = new HashSet<>();
    forEach(
        record -> {
          if (!keys.add(record.key())) {
            throw new IllegalArgumentException("duplicate key " + Encoding.UTF8.cell(record.key()));
          }
        });
    return keys.size();
  }

  /// Passes the selected keys to `action`, in the order of the file.
  public void forEach(Consumer<KeyRecord> action) {
    long number = 1;
    try (InputStream in = new BufferedInputStream(Files.newInputStream(path))) {
      for (String line = readLine(in); line != null; line = readLine(in)) {
        if (!line.isEmpty()) {
          KeyRecord record = JsonLine.parse(line);
          if (record.key().startsWith(prefix)) {
            action.accept(record);
          }
        }
        number++;
      }
    } catch (IllegalArgumentException e) {
      throw invalid(number, String.valueOf(e.getMessage()));
    } catch (CharacterCodingException e) {
      throw invalid(number, "not valid UTF-8; use key_base64 or value_base64 for binary data");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + name + ": " + PathCheck.reason(e), e);
    }
  }

  private CommandException invalid(long line, String problem) {
    return new CommandException(ExitCode.NODE_STOPPED, name + ", line " + line + ": " + problem);
  }

  /// A `BufferedReader` has no limit, and decodes ahead, so it would blame the wrong line.
  private static @Nullable String readLine(InputStream in) throws IOException {
    int next = in.read();
    if (next < 0) {
      return null;
    }
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int length = 0; next >= 0 && next != '\n'; length++) {
      if (length == MAX_LINE_BYTES) {
        throw new IllegalArgumentException("longer than " + (MAX_LINE_BYTES >> 20) + " MiB");
      }
      line.write(next);
      next = in.read();
    }
    return trim(
        StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(line.toByteArray())).toString());
  }

  private static String trim(String line) {
    return (line.startsWith(BOM) ? line.substring(1) : line).strip();
  }
}
