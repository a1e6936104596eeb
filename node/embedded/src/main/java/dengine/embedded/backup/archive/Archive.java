package dengine.embedded.backup.archive;

import dengine.storage.file.Disk;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The directory with the entries that one node has archived from one data disk. Files with other
/// names are ignored, and never deleted.
public record Archive(Disk disk, Path path) {
  private static final Pattern OWNER = Pattern.compile("node\\d+-\\p{XDigit}{16}");

  /// More than the compressed header of any file takes.
  private static final int HEADER_BYTES = 4096;

  /// The archive of a node in its `backup.directory`.
  ///
  /// @param owner `nodeID-DISKID`, as in the names of its backups
  public static Archive in(Disk disk, Path backups, String owner) {
    return new Archive(disk, backups.resolve("log-" + owner));
  }

  /// Where the archive of a scheduled backup would be; empty if the file has another kind of name.
  public static Optional<Archive> beside(Disk disk, Path backup) {
    Matcher owner = OWNER.matcher(String.valueOf(backup.getFileName()));
    return owner.find()
        ? Optional.of(in(disk, backup.resolveSibling(""), owner.group()))
        : Optional.empty();
  }

  /// The files, oldest first; none if the directory does not exist.
  public List<ArchiveFile> files() throws IOException {
    try {
      return disk.list(path).stream()
          .flatMap(file -> ArchiveFile.parse(String.valueOf(file.getFileName())).stream())
          .sorted(Comparator.comparing(ArchiveFile::time))
          .toList();
    } catch (NoSuchFileException missing) {
      return List.of();
    }
  }

  public Path pathOf(ArchiveFile file) {
    return path.resolve(file.name());
  }

  /// Whether a file is missing, or shorter than its name says.
  boolean isIncomplete(ArchiveFile file) throws IOException {
    try (Disk.File open = disk.openToRead(pathOf(file))) {
      return open.size() < file.bytes();
    } catch (NoSuchFileException | FileNotFoundException missing) {
      return true;
    }
  }

  /// Reads and verifies a whole file.
  public ArchiveContent read(ArchiveFile file) throws IOException {
    try {
      ArchiveContent content = ArchiveContent.decode(readStart(file, file.bytes()));
      if (content.last().index() != file.lastIndex()) {
        throw new ArchiveContent.Corrupt("it ends at revision " + content.last().index(), null);
      }
      return content;
    } catch (ArchiveContent.Corrupt why) {
      throw new ArchiveContent.Corrupt(pathOf(file) + " is corrupt: " + why.getMessage(), why);
    }
  }

  ArchiveContent.Header readHeader(ArchiveFile file) throws IOException {
    return ArchiveContent.decodeHeader(readStart(file, Math.min(file.bytes(), HEADER_BYTES)));
  }

  private byte[] readStart(ArchiveFile file, int length) throws IOException {
    try (Disk.File open = disk.openToRead(pathOf(file))) {
      if (open.size() != file.bytes()) {
        throw new ArchiveContent.Corrupt(
            "it has " + open.size() + " bytes instead of " + file.bytes(), null);
      }
      byte[] bytes = new byte[length];
      var unused = open.read(ByteBuffer.wrap(bytes), 0);
      return bytes;
    }
  }

  /// Deletes the files that no kept backup needs.
  ///
  /// @param index the lowest index of any kept backup
  /// @param time the earliest time at which any of them was begun
  /// @param isLive whether the node is still archiving, and so needs the last file
  public void trim(long index, Instant time, boolean isLive) throws IOException {
    List<ArchiveFile> files = files();
    for (int i = 0; i < files.size() - (isLive ? 1 : 0); i++) {
      ArchiveFile file = files.get(i);
      ArchiveFile next = files.get(Math.min(i + 1, files.size() - 1));
      if (file.lastIndex() < index || (file.lastIndex() == index && isOutdated(file, next, time))) {
        disk.delete(pathOf(file));
      }
    }
  }

  /// The files of an idle cluster all end at the backup's index, and are needed only for the marks
  /// from its time on. After the clock was set back, their names count milliseconds and may stay in
  /// the future for years.
  private static boolean isOutdated(ArchiveFile file, ArchiveFile next, Instant backup) {
    return next.time().isBefore(backup)
        || (next.lastIndex() == file.lastIndex() && next.time().equals(file.time().plusMillis(1)));
  }
}
