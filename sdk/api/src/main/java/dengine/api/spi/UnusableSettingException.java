package dengine.api.spi;

import java.io.IOException;
import java.io.UncheckedIOException;

/// Thrown when a node cannot open the file or the address that a setting names.
public final class UnusableSettingException extends UncheckedIOException {
  private static final long serialVersionUID = 1L;

  /// The key of the setting.
  private final String setting;

  /// Creates the exception.
  public UnusableSettingException(String setting, String message, IOException cause) {
    super(message, cause);
    this.setting = setting;
  }

  /// The key of the setting.
  public String setting() {
    return setting;
  }
}
