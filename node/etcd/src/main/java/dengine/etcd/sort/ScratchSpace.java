package dengine.etcd.sort;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.ToLongFunction;

/// The memory and the disk space that an [ExternalSort] may use.
///
/// @param directory holds the temporary files
/// @param bufferBytes the memory that one sort fills before it writes to disk
/// @param reservedBytes the disk space to leave free, because a node stops if it cannot write its
///     log
/// @param freeBytes returns the free space of a directory
public record ScratchSpace(
    Path directory, long bufferBytes, long reservedBytes, ToLongFunction<Path> freeBytes) {

  private static final long BUFFER_BYTES = 8L << 20;

  /// Several log files of the default size.
  private static final long RESERVED_BYTES = 256L << 20;

  /// The temporary files would leave too little free disk space.
  public static final class Full extends IOException {
    private static final long serialVersionUID = 1;

    private Full(String message) {
      super(message);
    }
  }

  /// Uses a node's data directory. The system's temporary directory is often too small.
  public static ScratchSpace in(Path dataDirectory) {
    return new ScratchSpace(
        dataDirectory, BUFFER_BYTES, RESERVED_BYTES, path -> path.toFile().getUsableSpace());
  }

  /// Checks in advance that entries can be sorted.
  ///
  /// @param bytes the total size of their values
  /// @throws Full if they fit neither in memory nor on the disk
  public void requireFor(long entries, long bytes) throws IOException {
    if (bytes + entries * ExternalSort.ENTRY_MEMORY_BYTES > bufferBytes) {
      require(bytes + entries * RunFile.HEADER_BYTES);
    }
  }

  void require(long bytes) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory); // a node with custom storage may not have needed it
    }
    long free = freeBytes.applyAsLong(directory);
    if (free - bytes < reservedBytes) {
      throw new Full(
          "temporary files need %d bytes in %s, and %d must stay free for the log, but %d are free"
              .formatted(bytes, directory, reservedBytes, free));
    }
  }

  /// Creates a file that is deleted when it is closed, or when the process ends.
  FileChannel createFile() throws IOException {
    return FileChannel.open(
        Files.createTempFile(directory, "sort-", ".tmp"),
        StandardOpenOption.READ,
        StandardOpenOption.WRITE,
        StandardOpenOption.DELETE_ON_CLOSE);
  }
}
