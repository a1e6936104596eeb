package dengine.tls;

import java.nio.file.Path;

/// Thrown when a certificate or key file is unusable. The message names the file, the problem and
/// the fix.
public final class TlsFileException extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  TlsFileException(Path file, String why) {
    super(file + ": " + why);
  }

  TlsFileException(Path file, String why, Throwable cause) {
    super(file + ": " + why, cause);
  }
}
