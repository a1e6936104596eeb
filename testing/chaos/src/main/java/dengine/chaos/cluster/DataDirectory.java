package dengine.chaos.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Inspects the data directory of a running node, which may create and delete files concurrently.
public record DataDirectory(Path path) {

  /// The files of the log, the preallocated next one included.
  public List<Path> logFiles() {
    return files(".seg");
  }

  /// Bytes of all files of the log.
  public long logBytes() {
    return logFiles().stream().mapToLong(DataDirectory::size).sum();
  }

  /// The number of the first file of the log; 0 if there is none.
  public long firstLogFile() {
    return logFiles().stream()
        .map(file -> file.getFileName().toString())
        .filter(name -> name.startsWith("log-"))
        .mapToLong(name -> Long.parseLong(name, 4, 24, 10))
        .min()
        .orElse(0);
  }

  /// How many bytes of an incoming snapshot have arrived; 0 if none is being received.
  public long receivedBytes() {
    return files(".part").stream().mapToLong(DataDirectory::size).sum();
  }

  /// The largest complete snapshot.
  public Optional<Path> snapshot() {
    return files(".snap").stream().max(Comparator.comparingLong(DataDirectory::size));
  }

  /// The table files of RocksDB.
  public List<Path> tableFiles() {
    return new DataDirectory(path.resolve("state"))
        .files("").stream()
            .filter(Files::isDirectory)
            .flatMap(database -> new DataDirectory(database).files(".sst").stream())
            .toList();
  }

  private List<Path> files(String extension) {
    try (Stream<Path> all = Files.list(path)) {
      return all.filter(file -> file.getFileName().toString().endsWith(extension))
          .sorted()
          .toList();
    } catch (NoSuchFileException notYet) {
      return List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// The size of a file; 0 if it was deleted meanwhile.
  public static long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException gone) {
      return 0;
    }
  }
}
