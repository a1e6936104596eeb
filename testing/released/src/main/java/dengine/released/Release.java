package dengine.released;

import dengine.released.support.Workspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A release, which has a directory in `data` and a package in `src/programs/java`.
record Release(String version) {

  static final Path MODULE = Workspace.ROOT.resolve("testing/released").toAbsolutePath();
  static final Path PROGRAMS = MODULE.resolve("src/programs/java");

  static List<Release> all() throws IOException {
    return namesIn(MODULE.resolve("data")).stream().map(Release::new).toList();
  }

  /// The names of the files and directories in a directory, in order.
  static List<String> namesIn(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  Path data() {
    return MODULE.resolve("data").resolve(version);
  }

  /// Such as `v0_1_0`.
  String programPackage() {
    return "v" + version.replace('.', '_');
  }
}
