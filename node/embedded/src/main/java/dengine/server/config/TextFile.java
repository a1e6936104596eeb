package dengine.server.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jetbrains.annotations.ApiStatus;

/// Reads text files in UTF-8, with or without a byte-order mark, or in UTF-16, which some editors
/// call Unicode. It accepts the line endings of any operating system.
///
/// @hidden
@ApiStatus.Internal
@SuppressWarnings("InvalidBlockTag")
public final class TextFile {

  /// A converter such as `iconv` puts its own mark before the one that a file has.
  private static final Pattern MARKS = Pattern.compile("^\uFEFF+");

  private TextFile() {}

  /// Reads a file and converts its line endings to LF.
  ///
  /// @throws CharacterCodingException if the file is not in a supported encoding
  public static String read(Path path) throws IOException {
    return decode(Files.readAllBytes(path));
  }

  /// Decodes bytes in the same way as [#read].
  ///
  /// @throws CharacterCodingException if they are not in a supported encoding
  public static String decode(byte[] bytes) throws CharacterCodingException {
    String text = charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    return MARKS.matcher(text).replaceFirst("").replace("\r\n", "\n").replace('\r', '\n');
  }

  private static Charset charset(byte[] bytes) {
    if (bytes.length >= 2 && bytes[0] == (byte) 0xff && bytes[1] == (byte) 0xfe) {
      return StandardCharsets.UTF_16LE;
    }
    return bytes.length >= 2 && bytes[0] == (byte) 0xfe && bytes[1] == (byte) 0xff
        ? StandardCharsets.UTF_16BE
        : StandardCharsets.UTF_8;
  }
}
