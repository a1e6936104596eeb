package dengine.embedded.backup;

import dengine.api.log.SafeLogger;
import dengine.embedded.backup.archive.Archive;
import dengine.embedded.backup.archive.ArchiveFile;
import dengine.embedded.backup.archive.ArchiveTail;
import dengine.embedded.backup.archive.LogArchiver;
import dengine.embedded.backup.archive.Mark;
import dengine.embedded.backup.archive.ReplayPlan;
import dengine.embedded.backup.archive.Series;
import dengine.engine.Node;
import dengine.proto.v1.ArchiveStatus;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Tracks whether the archive continues the node's newest backup, without which it is of no use,
/// and how far back it has no gap.
///
/// The thread `dengine-backup` owns it; any thread may read the [#status].
final class ContinuousBackup {
  private static final System.Logger LOG = SafeLogger.of("dengine.backup.ContinuousBackup");

  /// @param nanos when it was begun, on the monotonic clock
  /// @param isOwn whether this process has taken it
  private record Base(SavedBackup backup, long nanos, boolean isOwn) {
    boolean needs(Path file) {
      return ArchiveFile.parse(String.valueOf(file.getFileName()))
          .filter(it -> it.lastIndex() >= backup.index() && it.time().isAfter(backup.begun()))
          .isPresent();
    }

    boolean isContinuedBy(Series series) {
      return backup.index() >= series.firstIndex() && (isOwn || !backup.predates(series));
    }
  }

  /// The oldest backup from which a replay reaches the end of the archive.
  ///
  /// @param since the first moment to which it can be replayed
  private record Unbroken(Path backup, Series series, Instant since) {}

  /// What the archiver was doing at a survey. A change calls for another one.
  ///
  /// @param file its last file, but only while the mark that dates a backup is awaited
  private record Seen(@Nullable Series series, boolean isFailing, @Nullable ArchiveFile file) {}

  private final Node node;
  private final Archive archive;
  private final Duration interval;
  private final BackupOptions options;
  private final BackupSpace space;
  private final WriterLock lock;
  private final ArchiveThread thread;
  private final long startNanos = System.nanoTime();
  private volatile @Nullable Base newest;

  /// The newest moment that is known to be restorable, on the monotonic clock. It outlasts a gap.
  private volatile long restorableNanos = startNanos;

  /// Whether the newest backup was deleted or moved, and nothing has taken its place.
  private volatile boolean hasLostBackup;

  private final AtomicLong gaps = new AtomicLong();
  private boolean isGapCounted;

  /// Whether a file after the newest backup is missing or corrupt.
  private volatile boolean lacksFiles;

  /// When the newest backup was begun after which a file was found missing or corrupt.
  private Instant lastCutOff = Instant.MIN;

  private final ArchiveTail tail;
  private volatile Optional<Unbroken> unbroken = Optional.empty();
  private @Nullable Seen seen;
  private long nextSurvey = startNanos;
  private long nextGapBackup = startNanos;
  private long nextReplacement = startNanos;

  ContinuousBackup(
      Node node, Archive archive, Duration interval, BackupSpace space, WriterLock lock) {
    this.node = node;
    this.archive = archive;
    this.interval = interval;
    this.options = space.options();
    this.space = space;
    this.lock = lock;
    this.tail = new ArchiveTail(archive);
    this.thread = new ArchiveThread(node, archive, this::requirePermission, lock, options);
  }

  ArchiveThread thread() {
    return thread;
  }

  private void requirePermission() throws IOException {
    lock.require();
    Base base = newest;
    long bytes = Math.max(base == null ? 0 : base.backup.bytes(), node.capacity().usedBytes());
    try {
      space.requireForArchive(archive.path(), bytes);
    } catch (BackupSpace.Full full) {
      throw new IOException(full.getMessage(), full);
    }
  }

  /// Records that the directory has no intact backup.
  void foundNone() {
    hasLostBackup |= newest != null;
    newest = null;
    restorableNanos = startNanos;
  }

  /// Takes over the newest backup that the directory holds, after a restart or a change from
  /// outside, and verifies how far the archive continues it.
  ///
  /// @param hasAppeared whether the directory has gained backups, as when its volume returns
  void found(SavedBackup backup, boolean hasAppeared) throws IOException {
    Base before = newest;
    if (before != null && before.backup.file().equals(backup.file()) && !hasAppeared) {
      return;
    }
    hasLostBackup = !hasAppeared && (hasLostBackup || before != null);
    lastCutOff = hasAppeared ? Instant.MIN : lastCutOff;
    lacksFiles = true; // until the opposite has been verified
    ReplayPlan plan = backup.planToLatest(archive);
    isGapCounted = false;
    if (archive.files().stream().anyMatch(file -> nanosAt(file.time()) - startNanos < 0)) {
      plan.obstacle().ifPresent(why -> foundGap(backup, why));
    } else {
      // Continuous backup has just been turned on, so it needs a backup, but has had no gap.
      isGapCounted = plan.obstacle().isPresent() || before == null;
    }
    Optional<Instant> marked = plan.mark().map(Mark::time).filter(Instant.now()::isAfter);
    restorableNanos = nanosAt(marked.filter(backup.begun()::isBefore).orElse(backup.begun()));
    newest = new Base(backup, nanosAt(backup.begun()), false);
    lacksFiles = plan.obstacle().isPresent();
  }

  /// Postpones the next extra backup after one that is in the directory, also across a restart.
  void foundGapBackup(Instant begun) {
    nextGapBackup = nanosAt(begun.plus(options.gapInterval()));
  }

  private static long nanosAt(Instant time) {
    return System.nanoTime() + Duration.between(Instant.now(), time).toNanos();
  }

  /// Records a new backup, and the monotonic time at which it was begun.
  void saved(SavedBackup backup, long nanos) {
    if (hasLostBackup && nanos - nextReplacement >= 0) {
      nextReplacement = nanos + interval.toNanos();
    }
    hasLostBackup = false;
    isGapCounted = false;
    restorableNanos = nanos;
    newest = new Base(backup, nanos, true);
    lacksFiles = false;
  }

  /// Whether an extra backup is due. While archiving fails, one would only take up space. A
  /// missing backup is replaced only once per interval, because a script may move each one away.
  boolean needsBackup() {
    LogArchiver.Status status = thread.status();
    if (status.file() != null && Files.notExists(archive.pathOf(status.file()))) {
      return false; // the volume has changed, and the archiver has yet to notice
    }
    restorableNanos = restorableNanos(status);
    if (newest != null && status.series() != null && !continues(newest, status) && !isGapCounted) {
      isGapCounted = true;
      gaps.incrementAndGet();
    }
    return status.series() != null
        && (!hasLostBackup || System.nanoTime() - nextReplacement >= 0)
        && status.failure().isEmpty()
        && !continues(newest, status)
        && System.nanoTime() - nextGapBackup >= 0;
  }

  /// Postpones the next extra backup, whether or not this one has succeeded.
  void gapBackupEnded() {
    nextGapBackup = System.nanoTime() + options.gapInterval().toNanos();
  }

  /// Whether it is time for a [#survey]. If so, the time until the next one starts now.
  boolean takesSurvey() {
    LogArchiver.Status status = thread.status();
    boolean awaitsMark = unbroken.isEmpty() && continues(newest, status);
    var now =
        new Seen(status.series(), !status.failure().isEmpty(), awaitsMark ? status.file() : null);
    if (now.equals(seen) && System.nanoTime() - nextSurvey < 0) {
      return false;
    }
    seen = now;
    nextSurvey = System.nanoTime() + options.gapInterval().toNanos();
    return true;
  }

  /// Looks for gaps among the files, because the archiver notices only the loss of its last one.
  void survey(BackupList backups, LostFiles lost) throws IOException {
    // A listing may miss a file that is published meanwhile, and yet contain the next one.
    ArchiveFile end = thread.status().file();
    List<ArchiveFile> files =
        archive.files().stream()
            .filter(it -> end == null || !it.time().isAfter(end.time()))
            .toList();
    List<Path> missed =
        lost.compareWith(
            files.stream().collect(Collectors.toMap(archive::pathOf, ArchiveFile::time)),
            Instant.now());
    Base base = newest;
    if (base != null && missed.stream().anyMatch(base::needs)) {
      foundDeletion(base);
    }
    Optional<Unbroken> found = Optional.empty();
    try {
      tail.update(files);
      Series series = tail.series().orElse(null);
      if (base != null && series != null) {
        if (!lacksFiles && base.isContinuedBy(series) && !tail.reachesBackTo(base.backup.index())) {
          foundDeletion(base);
        }
        found = findUnbroken(backups, base.backup, series);
      }
    } finally {
      unbroken = found;
    }
  }

  private Optional<Unbroken> findUnbroken(BackupList backups, SavedBackup last, Series series)
      throws IOException {
    SavedBackup first =
        backups
            .oldestSinceGap(
                it ->
                    tail.reachesBackTo(it.index())
                        && (it.file().equals(last.file())
                            ? !lacksFiles
                            : it.begun().isAfter(lastCutOff) && !it.predates(series)))
            .orElse(null);
    if (first == null) {
      return Optional.empty();
    }
    return tail.firstMoment(first.index()).map(since -> new Unbroken(first.file(), series, since));
  }

  private void foundDeletion(Base base) {
    restorableNanos = base.nanos;
    foundGap(base.backup, "files of " + archive.path() + " are missing or corrupt");
  }

  private void foundGap(SavedBackup after, String detail) {
    lacksFiles = true;
    lastCutOff = after.begun();
    unbroken = Optional.empty();
    LOG.log(Level.WARNING, "event=archive-gap node=%s detail=\"%s\"".formatted(node.id(), detail));
  }

  private long restorableNanos(LogArchiver.Status status) {
    long known = restorableNanos;
    if (!continues(newest, status) || status.markedAt().isEmpty()) {
      return known;
    }
    long marked = System.nanoTime() - (node.clock().nanoTime() - status.markedAt().getAsLong());
    return marked - known > 0 ? marked : known;
  }

  /// Until this process has published a file, only what [#found] has verified counts.
  private boolean continues(@Nullable Base base, LogArchiver.Status status) {
    Series series = status.series();
    return base != null
        && !lacksFiles
        && (series == null ? !base.isOwn : base.isContinuedBy(series));
  }

  /// The oldest moment that can be restored from the oldest backup.
  Instant firstMomentOf(SavedBackup oldest) {
    return unbroken(thread.status())
        .filter(it -> it.backup.equals(oldest.file()))
        .map(Unbroken::since)
        .orElse(oldest.begun());
  }

  private Optional<Unbroken> unbroken(LogArchiver.Status status) {
    return unbroken
        .filter(unused -> continues(newest, status))
        .filter(it -> status.series() == null || it.series.equals(status.series()));
  }

  /// Reports the age of the newest moment that can be restored, without touching the disk.
  ArchiveStatus status() {
    LogArchiver.Status status = thread.status();
    long restorable = restorableNanos(status);
    return ArchiveStatus.newBuilder()
        .setDirectory(archive.path().toString())
        .setContinuesBackup(continues(newest, status))
        .setBackupMissing(hasLostBackup && newest == null)
        .setUnbrokenSinceMs(unbroken(status).map(it -> it.since.toEpochMilli()).orElse(0L))
        .setGaps(gaps.get())
        .setAgeMs(Duration.ofNanos(System.nanoTime() - restorable).toMillis())
        .setFailure(status.failure())
        .setFailures(status.failures())
        .build();
  }
}
