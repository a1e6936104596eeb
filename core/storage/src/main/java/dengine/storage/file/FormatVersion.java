package dengine.storage.file;

import dengine.engine.spi.StorageException;
import java.nio.file.Path;

/// The version of a data directory's format, which all its files state. A new version must leave
/// magic number, version and checksum where they are, so that every other version can name it.
public final class FormatVersion {

  /// The version that this code writes, and the only one that it reads.
  public static final int CURRENT = 2;

  private FormatVersion() {}

  /// Rejects a file of another version.
  ///
  /// @param found the version that the file states
  /// @throws StorageException.ForeignFormat when it is not [#CURRENT]
  public static void require(Path file, int found) {
    if (found != CURRENT) {
      throw new StorageException.ForeignFormat(file, "" + found, "" + CURRENT);
    }
  }
}
