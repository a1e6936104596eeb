package dengine.engine.spi;

import dengine.engine.file.PortableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.Nullable;

/// An exclusive lock on a directory, among all processes and within this one.
///
/// A file lock alone is not enough: it belongs to the process, and closing any handle of the file
/// releases it (POSIX). A second attempt in the same process would fail, close its handle, and
/// silently release the first holder's lock. So it fails before it opens the file.
public final class DirectoryLock implements Closeable {

  private static final Set<Object> HELD = ConcurrentHashMap.newKeySet();

  private final FileChannel channel;
  private final Object key;

  private DirectoryLock(FileChannel channel, Object key) {
    this.channel = channel;
    this.key = key;
  }

  /// Locks a directory using a lock file, which is created if necessary and is not deleted.
  ///
  /// @param file the lock file, in an existing directory; the same for all users of the directory
  /// @return empty if the directory is already locked
  public static Optional<DirectoryLock> tryLock(Path file) throws IOException {
    Object key = keyOfDirectory(file);
    if (!HELD.add(key)) {
      return Optional.empty();
    }
    FileChannel channel = null;
    boolean locked = false;
    try {
      channel = open(file);
      locked = tryLock(channel);
      return locked ? Optional.of(new DirectoryLock(channel, key)) : Optional.empty();
    } finally {
      if (!locked) {
        try {
          close(channel);
        } finally {
          HELD.remove(key);
        }
      }
    }
  }

  /// Whether this process has locked the directory of a lock file. Does not open the file.
  ///
  /// @hidden
  @ApiStatus.Internal
  @SuppressWarnings({"exports", "InvalidBlockTag"})
  public static boolean isHeldByThisProcess(Path file) throws IOException {
    return HELD.contains(keyOfDirectory(file));
  }

  /// Releases the directory.
  @Override
  public void close() throws IOException {
    if (!channel.isOpen()) {
      return; // another user may hold the lock by now
    }
    try {
      channel.close();
    } finally {
      HELD.remove(key);
    }
  }

  private static void close(@Nullable FileChannel channel) throws IOException {
    if (channel != null) {
      channel.close();
    }
  }

  private static boolean tryLock(FileChannel channel) throws IOException {
    try {
      // Locks are mandatory on Windows. One far beyond the end lets others copy the directory.
      FileLock lock =
          PortableFiles.WINDOWS ? channel.tryLock(Long.MAX_VALUE - 1, 1, false) : channel.tryLock();
      return lock != null;
    } catch (OverlappingFileLockException e) {
      return false; // locked by other code of this process, without this class
    }
  }

  private static FileChannel open(Path file) throws IOException {
    try {
      return PortableFiles.create(file);
    } catch (FileAlreadyExistsException exists) {
      return PortableFiles.open(file, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
    }
  }

  /// A key that is equal for all paths to one directory.
  private static Object keyOfDirectory(Path file) throws IOException {
    Path directory = file.toAbsolutePath().normalize().getParent();
    if (directory == null) {
      throw new IOException("no parent directory for " + file);
    }
    Object key = Files.readAttributes(directory, BasicFileAttributes.class).fileKey();
    return key != null ? key : directory.toRealPath();
  }
}
