package dengine.cli.export;

import com.google.gson.stream.MalformedJsonException;
import dengine.api.Bytes;
import dengine.api.spi.Digests;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.cli.output.Encoding;
import dengine.cli.output.Json;
import dengine.tls.text.TextFile;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reads keys from a JSON file, in any of the forms that [KeyDocuments] accepts.
///
/// @param name what messages call the file
/// @param prefix selects the keys to read
/// @param encoding of the keys and values that declare none; null if the user has not chosen one
/// @param allowsUnknownTtls whether a key may become permanent if the file does not record its TTL
public record ExportFile(
    Path path, String name, Bytes prefix, @Nullable Encoding encoding, boolean allowsUnknownTtls) {
  private static final int START_BYTES = 64;

  /// Whether the file should be read as JSON. An etcd snapshot starts with zero bytes.
  public boolean isText() throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      byte[] bytes = in.readNBytes(START_BYTES);
      String start = new String(bytes, StandardCharsets.UTF_8).strip();
      return start.indexOf(0) < 0
          || start.startsWith("{")
          || start.startsWith("[")
          || TextFile.markedCharset(bytes).isPresent();
    }
  }

  /// Checks the whole file, and returns the number of selected keys.
  public int validate(Consumer<String> warnings) {
    return read(_ -> {}, warnings);
  }

  /// Passes each selected key to `action` once, in the order of the file. Call [#validate] first.
  public void forEach(Consumer<KeyRecord> action) {
    var _ = read(action, _ -> {});
  }

  private int read(Consumer<KeyRecord> action, Consumer<String> warnings) {
    // Appended outputs may overlap.
    Map<Bytes, Long> seen = new HashMap<>();
    Consumer<KeyRecord> once =
        record -> {
          long fingerprint = fingerprint(record);
          Long earlier = seen.put(record.key(), fingerprint);
          if (earlier == null) {
            action.accept(record);
          } else if (earlier != fingerprint) {
            throw new IllegalArgumentException(
                "duplicate key "
                    + Encoding.UTF8.cell(record.key())
                    + " with a different value, lease or expiry; remove one of them");
          }
        };
    try (InputStream in = Files.newInputStream(path)) {
      parse(
          new InputText(in, ", and use key_base64 or value_base64 for binary data"),
          once,
          warnings);
      return seen.size();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + name + ": " + PathCheck.reason(e), e);
    }
  }

  private void parse(InputText text, Consumer<KeyRecord> action, Consumer<String> warnings)
      throws IOException {
    KeyDocuments documents = new KeyDocuments(text, prefix, encoding, action);
    try {
      documents.read();
    } catch (IllegalArgumentException e) {
      throw invalid(text, String.valueOf(e.getMessage()));
    } catch (MalformedJsonException | EOFException e) {
      throw invalid(text, text.syntaxProblem());
    }
    if (documents.lacksTtls() && !allowsUnknownTtls) {
      throw CommandException.usage(
          Json.printable(name)
              + " does not record TTLs or leases, so keys that should expire would become"
              + " permanent; nothing was imported. Use the output of 'dengine export' instead of"
              + " get, scan or txn, or pass --no-ttl to import these keys as permanent");
    }
    if (text.charset().equals(StandardCharsets.UTF_16LE) && !text.isAscii()) {
      warnings.accept(
          "check the non-ASCII text in "
              + name
              + ": Windows PowerShell garbles it in redirected"
              + " output, unless [Console]::OutputEncoding is UTF-8");
    }
  }

  /// Ignores the remaining time, which differs between two exports of the same key.
  private static long fingerprint(KeyRecord record) {
    byte[] hash = Digests.sha256().digest(record.value().unsafeArray());
    return ByteBuffer.wrap(hash).getLong() ^ (record.ttl().isZero() ? -1 : record.lease());
  }

  private CommandException invalid(InputText text, String problem) {
    return new CommandException(
        ExitCode.NODE_STOPPED, Json.printable(name + ", line " + text.line() + ": " + problem));
  }
}
