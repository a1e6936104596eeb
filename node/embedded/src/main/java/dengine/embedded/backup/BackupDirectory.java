package dengine.embedded.backup;

import dengine.api.log.SafeLogger;
import dengine.embedded.backup.archive.Archive;
import dengine.engine.file.PortableFiles;
import dengine.engine.spi.StorageException;
import dengine.storage.file.Disk;
import dengine.storage.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// One node's backups in a directory that other nodes and applications may also use. Only files
/// named `dengine-TIME-OWNER.snap` or `dengine-TIME-OWNER-gap.snap` are ever deleted.
///
/// @param owner identifies the node in file names
record BackupDirectory(Path path, String owner) {
  private static final System.Logger LOG = SafeLogger.of("dengine.backup.BackupDirectory");
  private static final String PREFIX = "dengine-";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /// Writes the content of a backup.
  interface Content {
    void writeTo(FileChannel file) throws IOException;
  }

  static Optional<Path> newestOfNode(Path directory, int nodeId) throws IOException {
    String names = PREFIX + "*Z-node" + nodeId + "-*.snap";
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, names)) {
      return StreamSupport.stream(files.spliterator(), false).max(Comparator.naturalOrder());
    } catch (NoSuchFileException | NotDirectoryException none) {
      return Optional.empty();
    }
  }

  /// Adds the cluster id to the file names if this node is new to a directory that holds another
  /// cluster's backups. Otherwise the files of a restore drill would look like production's.
  BackupDirectory forCluster(long clusterId) throws IOException {
    var labeled = new BackupDirectory(path, owner + "-cluster-" + Long.toHexString(clusterId));
    if (Files.notExists(path) || hasBackups()) {
      return this;
    }
    if (labeled.hasBackups()) {
      return labeled;
    }
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path, PREFIX + "*Z-node*.snap")) {
      for (Path file : files) {
        if (mayBeForeign(file, clusterId)) {
          return labeled;
        }
      }
    }
    return this;
  }

  private boolean hasBackups() throws IOException {
    return lastBegun().isPresent();
  }

  /// The time in the name of the newest backup of either kind.
  Optional<Instant> lastBegun() throws IOException {
    return Stream.concat(newestFirst().stream(), afterGaps().newestFirst().stream())
        .max(Comparator.naturalOrder());
  }

  /// The backups of both kinds, with their lengths.
  Map<Path, Long> lengths() throws IOException {
    Map<Path, Long> lengths = new HashMap<>();
    for (BackupDirectory kind : List.of(this, afterGaps())) {
      for (Instant time : kind.newestFirst()) {
        lengths.put(kind.file(time), kind.file(time).toFile().length());
      }
    }
    return lengths;
  }

  /// The extra backups that the node has taken after gaps in its archive.
  BackupDirectory afterGaps() {
    return new BackupDirectory(path, owner + "-gap");
  }

  private static boolean mayBeForeign(Path file, long clusterId) {
    try (SnapshotFile snapshot = SnapshotFile.open(Disk.system(), file)) {
      return snapshot.clusterId() != clusterId;
    } catch (StorageException unreadable) {
      return Files.exists(file); // it may be another user's, or have just been rotated out
    }
  }

  Path file(Instant time) {
    return path.resolve(PREFIX + TIME.format(time) + suffix());
  }

  SavedBackup read(Instant time) {
    return SavedBackup.read(file(time), time);
  }

  private Path part() {
    return path.resolve("." + PREFIX + owner + ".part");
  }

  private String suffix() {
    return "-" + owner + ".snap";
  }

  /// The time of the newest intact backup. Ignores those that a wrong clock dated after `now`.
  Optional<Instant> newestVerified(Instant now) throws IOException {
    return newestFirst().stream().filter(time -> !time.isAfter(now) && isIntact(time)).findFirst();
  }

  boolean isIntact(Instant time) {
    try {
      verify(file(time));
      return true;
    } catch (StorageException e) {
      if (!Thread.currentThread().isInterrupted()) { // a shutdown ends the check that way
        LOG.log(
            System.Logger.Level.WARNING, "event=backup-unreadable cause=\"{0}\"", e.getMessage());
      }
      return false;
    }
  }

  /// Deletes the unfinished files that a crash has left.
  void deleteParts() throws IOException {
    Files.deleteIfExists(part());
    Files.deleteIfExists(afterGaps().part());
  }

  /// Writes a backup, which gets its final name only when it is durable and verified. The directory
  /// must exist, and have [no unfinished files][#deleteParts].
  SavedBackup add(Instant time, Content content) throws IOException {
    Path part = part();
    try {
      try (FileChannel channel = PortableFiles.create(part)) {
        content.writeTo(channel);
        channel.force(true);
      }
      verify(part);
      // Once it has its name, an operator may move it away.
      SavedBackup saved = SavedBackup.read(part, time).renamedTo(file(time));
      PortableFiles.rename(part, file(time));
      PortableFiles.syncDirectory(path);
      return saved;
    } finally {
      Files.deleteIfExists(part);
    }
  }

  /// Deletes the oldest backups until `count` are left.
  ///
  /// @param latest the backup just taken. Those with a later date are from before the clock was
  ///     set back, so they count as the oldest
  void retain(int count, Instant latest) throws IOException {
    List<Path> others =
        newestFirst().stream()
            .sorted(byAge(latest))
            .map(this::file)
            .filter(one -> !one.equals(file(latest)))
            .toList();
    for (int i = count - 1; i < others.size(); i++) {
      Files.deleteIfExists(others.get(i));
    }
  }

  /// Keeps at most `count` backups after gaps. Once there are that many scheduled ones, it also
  /// deletes those that are older than all of them.
  ///
  /// @param latest the backup just taken, of either kind
  void retainAfterGaps(int count, Instant latest) throws IOException {
    Comparator<Instant> byAge = byAge(latest);
    List<Instant> scheduled = newestFirst();
    Optional<Instant> oldest =
        scheduled.size() < count ? Optional.empty() : scheduled.stream().max(byAge);
    List<Instant> extra = afterGaps().newestFirst().stream().sorted(byAge).toList();
    for (int i = 0; i < extra.size(); i++) {
      if (i >= count || (oldest.isPresent() && byAge.compare(extra.get(i), oldest.get()) > 0)) {
        Files.deleteIfExists(afterGaps().file(extra.get(i)));
      }
    }
  }

  /// Applies retention without a new backup, if the newest one of each kind is intact and not dated
  /// in the future. A read error may pass, so it is no reason to prefer an older one.
  void retainExisting(int count, Instant now) throws IOException {
    Optional<Instant> scheduled = newestFirst().stream().findFirst();
    Optional<Instant> afterGap = afterGaps().newestFirst().stream().findFirst();
    if (scheduled.isPresent()
        && scheduled.equals(newestVerified(now))
        && afterGap.equals(afterGaps().newestVerified(now))) {
      Instant newest = scheduled.get();
      retain(count, newest);
      retainAfterGaps(count, afterGap.filter(newest::isBefore).orElse(newest));
    }
  }

  private static Comparator<Instant> byAge(Instant latest) {
    return Comparator.comparing(latest::isBefore).thenComparing(Comparator.reverseOrder());
  }

  /// Deletes the files of an archive that none of the backups needs.
  ///
  /// @param isLive whether the node is still archiving; if not, an empty archive is deleted too
  /// @throws StorageException if a backup is unreadable, in which case nothing is deleted
  void trim(Archive archive, boolean isLive) throws IOException {
    if (!archive.files().isEmpty()) {
      trimFiles(archive, isLive);
    }
    if (!isLive && Files.isDirectory(archive.path(), LinkOption.NOFOLLOW_LINKS)) {
      var unused = archive.path().toFile().delete(); // fails if it has files, or is a mount point
    }
  }

  private void trimFiles(Archive archive, boolean isLive) throws IOException {
    List<SavedBackup> kept = new ArrayList<>();
    for (BackupDirectory kind : List.of(this, afterGaps())) {
      kind.newestFirst().forEach(time -> kept.add(kind.read(time)));
    }
    if (!kept.isEmpty()) {
      archive.trim(
          Collections.min(kept.stream().map(SavedBackup::index).toList()),
          Collections.min(kept.stream().map(SavedBackup::begun).toList()),
          isLive);
    }
  }

  /// The times in the names of the backups of this kind.
  List<Instant> newestFirst() throws IOException {
    if (Files.notExists(path)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(path)) {
      return files
          .map(this::timeOf)
          .flatMap(Optional::stream)
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  /// Empty unless the file is one of this node's backups.
  private Optional<Instant> timeOf(Path file) {
    String time = String.valueOf(file.getFileName()).replace(PREFIX, "").replace(suffix(), "");
    try {
      return Optional.of(TIME.parse(time, Instant::from))
          .filter(parsed -> file(parsed).equals(file))
          .filter(unused -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS));
    } catch (DateTimeParseException foreign) {
      return Optional.empty();
    }
  }

  private static void verify(Path file) {
    try (SnapshotFile snapshot = SnapshotFile.open(Disk.system(), file)) {
      snapshot.verify();
    }
  }
}
