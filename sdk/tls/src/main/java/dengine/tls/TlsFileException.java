package dengine.tls;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/// Thrown when a certificate or key file is unusable. The message names the file, the problem and
/// the fix.
public final class TlsFileException extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  /// The path of the unusable file.
  private final String file;

  TlsFileException(Path file, String why) {
    super(file + ": " + why);
    this.file = file.toString();
  }

  TlsFileException(Path file, String why, Throwable cause) {
    super(file + ": " + why, cause);
    this.file = file.toString();
  }

  /// Whether this is the unusable file.
  public boolean isAbout(String path) {
    try {
      return file.equals(Path.of(path).toString());
    } catch (InvalidPathException other) {
      return false;
    }
  }
}
