package dengine.bench.etcd;

import dengine.fixtures.process.Launcher;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/// Measures disk space and bytes written, on Linux.
final class DiskUsage {

  private DiskUsage() {}

  /// The bytes that the whole machine has written, after flushing the file system of `directory`.
  /// The counter of a process would count large pages again with each sync.
  static long bytesWritten(Path directory) throws IOException {
    var _ = Launcher.program("sync", "-f", directory.toString()).run().requireSuccess();
    return ServerProgram.number("pgpgout (\\d+)", Files.readString(Path.of("/proc/vmstat"))) * 1024;
  }

  /// The total size of the files in a directory tree. A file with several hard links counts once,
  /// and files may be deleted meanwhile.
  static long size(Path directory) throws IOException {
    Map<Object, Long> sizes = new HashMap<>();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            sizes.put(Objects.requireNonNullElse(attributes.fileKey(), file), attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            if (failure instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE;
            }
            throw failure;
          }
        });
    return sizes.values().stream().mapToLong(Long::longValue).sum();
  }
}
