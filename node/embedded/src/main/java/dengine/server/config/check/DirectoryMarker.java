package dengine.server.config.check;

import dengine.engine.file.PortableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// An empty file in a data directory, which records a decision about that directory. Unlike a
/// setting, it is absent when the volume is.
public enum DirectoryMarker {
  /// A single node may create a cluster here. The node deletes the file once it has data.
  NEW_CLUSTER,

  /// A single node has created its cluster here without [#NEW_CLUSTER], because no other machine
  /// could reach it. The directory may stand in for a volume that was not mounted.
  UNCONFIRMED,

  /// The data is disposable, as in `dengine dev` or a restore drill, so the rules that protect it
  /// through its backups do not apply.
  TEMPORARY;

  /// The path of the marker in this directory.
  public Path in(Path directory) {
    return directory.resolve(name());
  }

  public boolean isIn(Path directory) {
    return Files.exists(in(directory));
  }

  /// Creates the marker, and the directory if it is missing.
  public void addTo(Path directory) throws IOException {
    PortableFiles.createDirectory(directory);
    Files.write(in(directory), new byte[0]);
    PortableFiles.syncDirectory(directory);
  }

  /// Deletes the marker, if it is there.
  public void removeFrom(Path directory) throws IOException {
    if (Files.deleteIfExists(in(directory))) {
      PortableFiles.syncDirectory(directory);
    }
  }
}
