package dengine.rocksdb;

import dengine.engine.file.PortableFiles;
import dengine.engine.spi.DirectoryLock;
import dengine.engine.spi.StorageException;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The directory of a store: numbered databases, `state-1` and so on, and a file `STATE` with the
/// name of the current one. A restored snapshot becomes a new database; an atomic replacement of
/// `STATE` makes it the current one. Databases that are not current are deleted when the directory
/// is opened, unless they are marked to be kept. The latest database that was found corrupt is kept
/// as `corrupt`.
///
/// Locked while it is open. Confined to the writer thread.
final class StateDirectory implements AutoCloseable {

  private static final String FORMAT = "dengine-rocksdb 1";
  private static final Pattern ANY_FORMAT = Pattern.compile("dengine-rocksdb [1-9][0-9]*");
  private static final String POINTER = "STATE";
  private static final String KEEP = "KEEP";
  private static final String CORRUPT = "corrupt";
  private static final Pattern DATABASE = Pattern.compile("state-([1-9][0-9]{0,17})");

  private final Path directory;
  private final Path pointer;
  private final DirectoryLock lock;

  private StateDirectory(Path directory, DirectoryLock lock) {
    this.directory = directory;
    this.pointer = directory.resolve(POINTER);
    this.lock = lock;
  }

  /// Opens the directory, creates it if it does not exist, and deletes what a crash left behind.
  ///
  /// @param rebuild whether to start without a database if `STATE` is corrupt
  static StateDirectory open(Path directory, boolean rebuild) {
    DirectoryLock lock = null;
    try {
      PortableFiles.createDirectory(directory);
      lock =
          DirectoryLock.tryLock(directory.resolve("LOCK"))
              .orElseThrow(() -> new StorageException.Locked(directory));
      StateDirectory opened = new StateDirectory(directory, lock);
      if (rebuild) {
        opened.removeCorruptPointer();
      }
      opened.deleteLeftovers();
      return opened;
    } catch (IOException e) {
      close(lock, e);
      throw new StorageException.NotWritable(directory, e);
    } catch (RuntimeException e) {
      close(lock, e);
      throw e;
    }
  }

  /// The current database; null if there is none yet.
  @Nullable Path current() throws IOException {
    return current(directory);
  }

  /// The same for a directory that is not open.
  static @Nullable Path current(Path directory) throws IOException {
    Path pointer = directory.resolve(POINTER);
    if (!Files.exists(pointer)) {
      return null;
    }
    List<String> lines = Files.readString(pointer, StandardCharsets.ISO_8859_1).lines().toList();
    String format = lines.isEmpty() ? "" : lines.getFirst();
    if (!format.equals(FORMAT) && ANY_FORMAT.matcher(format).matches()) {
      throw new StorageException.ForeignFormat(
          pointer,
          "'" + format + "'",
          ("'%s' (if no newer release has used it, the file is corrupt: move %s aside, and the"
                  + " node rebuilds its state)")
              .formatted(FORMAT, directory));
    }
    if (!format.equals(FORMAT)) {
      throw RocksErrors.corrupt(pointer, "its first line should be '" + FORMAT + "'");
    }
    if (lines.size() != 2 || !DATABASE.matcher(lines.get(1)).matches()) {
      throw RocksErrors.corrupt(pointer, "it should name a database, but contains " + lines);
    }
    Path current = directory.resolve(lines.get(1));
    if (!Files.isDirectory(current)) {
      throw RocksErrors.corrupt(pointer, "it points to " + current + ", which does not exist");
    }
    return current;
  }

  /// Creates an empty directory for the next database.
  Path createNext() throws IOException {
    long number = 1;
    for (Path database : databases()) {
      number = Math.max(number, number(database) + 1);
    }
    Path next = directory.resolve("state-" + number);
    Files.createDirectory(next);
    return next;
  }

  /// Makes a database the current one. It must be complete on disk.
  void makeCurrent(Path database) throws IOException {
    Path unfinished = directory.resolve("STATE.tmp");
    byte[] text =
        (FORMAT + "\n" + database.getFileName() + "\n").getBytes(StandardCharsets.ISO_8859_1);
    PortableFiles.syncDirectory(database);
    // The name of the database must be durable before STATE refers to it.
    PortableFiles.syncDirectory(directory);
    PortableFiles.replace(pointer, unfinished, text);
  }

  /// Durably marks a database, so that [#open] keeps it as `corrupt` once it is no longer current.
  static void markToKeep(Path database) throws IOException {
    try (FileChannel mark =
        FileChannel.open(
            database.resolve(KEEP), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      mark.force(true);
    }
    PortableFiles.syncDirectory(database);
  }

  /// Renames a closed database to `corrupt`, replacing any earlier one.
  static void keepAsCorrupt(Path database) throws IOException {
    Path kept = database.resolveSibling(CORRUPT);
    deleteIfExists(kept);
    Files.move(database, kept);
  }

  /// The databases next to this one, including the one that was kept as `corrupt`. Any thread.
  static List<Path> besides(Path database) throws IOException {
    try (Stream<Path> files = Files.list(database.resolveSibling(""))) {
      return files
          .filter(file -> !file.equals(database) && (number(file) > 0 || file.endsWith(CORRUPT)))
          .toList();
    }
  }

  /// Deletes the database that was kept as `corrupt`, if there is one.
  void deleteCorrupt() throws IOException {
    deleteIfExists(directory.resolve(CORRUPT));
  }

  private static void deleteIfExists(Path database) throws IOException {
    if (Files.exists(database)) {
      PortableFiles.deleteTree(database);
    }
  }

  /// The size of the files in all databases that have no other hard link. It is 0 on a separate
  /// volume, where deleting them makes no room for a snapshot.
  long exclusiveBytes() {
    return isOwnVolume() ? 0 : exclusiveBytes(directory.toFile());
  }

  private boolean isOwnVolume() {
    Path parent = directory.toAbsolutePath().getParent();
    try {
      return parent == null || !Files.getFileStore(directory).equals(Files.getFileStore(parent));
    } catch (IOException unknown) {
      return false;
    }
  }

  private static long exclusiveBytes(File file) {
    File[] children = file.listFiles();
    if (children != null) {
      return Arrays.stream(children).mapToLong(StateDirectory::exclusiveBytes).sum();
    }
    try {
      return Files.getAttribute(file.toPath(), "unix:nlink").equals(1) ? file.length() : 0;
    } catch (IOException | UnsupportedOperationException e) {
      return file.length(); // 0 if a compaction has deleted it; Windows does not count links
    }
  }

  /// Lets another store use the directory.
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw RocksErrors.of("unlocking", directory, e);
    }
  }

  /// Keeps the oldest database as `corrupt`. A newer one may be an unfinished restore.
  private void removeCorruptPointer() throws IOException {
    try {
      var unused = current();
    } catch (StorageException failure) {
      if (!RocksErrors.hasWrongBytes(failure)) {
        throw failure;
      }
      Optional<Path> oldest =
          databases().stream().min(Comparator.comparingLong(StateDirectory::number));
      StoreFiles.logRebuild(oldest.orElse(directory), failure);
      if (oldest.isPresent()) {
        markToKeep(oldest.get());
      }
      Files.delete(pointer);
      PortableFiles.syncDirectory(directory);
    }
  }

  private void deleteLeftovers() throws IOException {
    Path current = current();
    for (Path database : databases()) {
      if (database.equals(current)) {
        continue;
      }
      if (Files.notExists(database.resolve(KEEP))) {
        PortableFiles.deleteTree(database);
      } else {
        keepAsCorrupt(database);
      }
    }
    Files.deleteIfExists(directory.resolve("STATE.tmp"));
  }

  private List<Path> databases() throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> number(file) > 0).toList();
    }
  }

  /// The number of a database; 0 if the file is none.
  private static long number(Path file) {
    Matcher name = DATABASE.matcher(file.getFileName().toString());
    return name.matches() ? Long.parseLong(name.group(1)) : 0;
  }

  private static void close(@Nullable DirectoryLock lock, Exception failure) {
    if (lock != null) {
      try {
        lock.close();
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
    }
  }
}
