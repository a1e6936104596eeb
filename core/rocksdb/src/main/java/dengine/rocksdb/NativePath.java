package dengine.rocksdb;

import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.nio.file.Path;

/// Converts a path for RocksDB. The binding passes it in modified UTF-8, while Java's file API uses
/// the encoding of the locale. Where the two differ, they would use different directories.
final class NativePath {

  private NativePath() {}

  /// @throws dengine.engine.spi.StorageException if RocksDB cannot use the path
  static String of(Path path) {
    // On Windows, Java uses the UTF-16 API whatever the locale is.
    String encoding =
        PortableFiles.WINDOWS ? "UTF-8" : System.getProperty("sun.jnu.encoding", "UTF-8");
    return of(path.toString(), encoding, path);
  }

  static String of(String name, String encoding, Path where) {
    if (name.chars().anyMatch(unit -> Character.isSurrogate((char) unit))) {
      throw unusable(where, "characters above U+FFFF, such as emoji");
    }
    if (!encoding.equalsIgnoreCase("UTF-8") && name.chars().anyMatch(unit -> unit > 0x7f)) {
      throw unusable(where, "non-ASCII characters while the locale's encoding is " + encoding);
    }
    return name;
  }

  private static RuntimeException unusable(Path path, String what) {
    return RocksErrors.of(
        "opening",
        path,
        new IOException(
            "RocksDB cannot use a path with "
                + what
                + "; choose another directory, or use a symbolic link with an ASCII path"));
  }
}
