package dengine.tls;

import java.nio.file.Path;

/// A file with a certificate or key cannot be used. The message says which one, why, and what to
/// do.
public final class TlsFileException extends IllegalArgumentException {

  private static final long serialVersionUID = 1L;

  TlsFileException(Path file, String why) {
    super(file + ": " + why);
  }

  TlsFileException(Path file, String why, Throwable cause) {
    super(file + ": " + why, cause);
  }
}
