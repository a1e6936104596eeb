package dengine.embedded.backup;

import dengine.api.Admin;
import dengine.api.log.SafeLogger;
import dengine.embedded.backup.archive.Archive;
import dengine.engine.Node;
import dengine.engine.NodeException;
import dengine.engine.ReplicaStatus;
import dengine.proto.v1.ArchiveStatus;
import dengine.proto.v1.BackupStatus;
import dengine.proto.v1.StatusResponse;
import dengine.server.config.ServerConfig;
import dengine.server.config.check.PathMistakes;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/// Backs up this node's state every `backup.interval`, whether or not it is the leader. A failure
/// is logged, counted and retried, and never stops the node. With `backup.continuous`, it also
/// starts the [ArchiveThread], and takes an extra backup after a gap in the archive.
///
/// The thread `dengine-backup` does all the work; any thread may read the metrics and the status.
public final class ScheduledBackups implements AutoCloseable {
  private static final System.Logger LOG = SafeLogger.of("dengine.backup.ScheduledBackups");
  private static final Duration FIRST_RETRY = Duration.ofSeconds(10);
  private static final Duration MAX_QUORUM_WAIT = Duration.ofMinutes(1);
  private static final Duration QUORUM_POLL = Duration.ofMillis(200);

  private enum Occasion {
    SCHEDULE,
    /// Such a backup neither resets the schedule nor rotates out a scheduled backup.
    GAP
  }

  /// @param file empty if there is none
  /// @param nanos when it was begun, or else when the node started, on the monotonic clock
  private record Held(String file, long nanos) {
    static Held of(SavedBackup backup) {
      Duration age = Duration.between(backup.begun(), Instant.now());
      return new Held(backup.file().toString(), System.nanoTime() - age.toNanos());
    }

    Duration age() {
      return Duration.ofNanos(System.nanoTime() - nanos);
    }
  }

  private final Node node;
  private final Admin admin;
  private final ServerConfig config;
  private final long bytesPerSecond;
  private final Duration interval;
  private final String owner;
  private final BackupSpace space;
  private final WriterLock lock;
  private final Optional<DiskThread> thread;
  private final BackupOptions options;
  private final Optional<ContinuousBackup> continuous;
  private final Optional<VolumeProbe> probe;
  private final BackupList backups = new BackupList();
  private final LostFiles lostBackups;
  private final LostFiles lostArchive;
  private final AtomicLong failures = new AtomicLong();

  private final long startNanos = System.nanoTime();

  /// When the last scheduled backup began, on the monotonic clock, even if it is gone by now.
  private long lastTakenNanos = startNanos;

  /// The earliest time for another backup ahead of the schedule.
  private long nextEarlyBackup = startNanos;

  /// The node's backups and their lengths, as this thread last left or saw them.
  private Map<Path, Long> known = new HashMap<>();

  /// The newest intact scheduled backup in the directory, or else the newest one after a gap.
  private volatile Held held = new Held("", startNanos);

  /// The newest intact backup of either kind, which is the one that an archive continues.
  private volatile Held newest = held;

  private volatile Optional<SavedBackup> oldest = Optional.empty();

  /// The first survey opens every file, so a backup that is due does not wait for it.
  private boolean hasSurveyed;

  /// Why the latest attempt failed; empty if it succeeded.
  private volatile String failure = "";

  private volatile boolean closed;

  /// Does nothing until [#start] is called.
  public ScheduledBackups(
      Node node, Admin admin, ServerConfig config, DataDirectory data, long bytesPerSecond) {
    this(node, admin, config, data, bytesPerSecond, BackupOptions.DEFAULT);
  }

  ScheduledBackups(
      Node node,
      Admin admin,
      ServerConfig config,
      DataDirectory data,
      long bytesPerSecond,
      BackupOptions options) {
    this.options = options;
    this.bytesPerSecond = bytesPerSecond;
    this.node = node;
    this.admin = admin;
    this.config = config;
    this.interval = config.backupDirectory().isPresent() ? config.backupInterval() : Duration.ZERO;
    this.owner =
        config
            .backupDirectory()
            .map(path -> BackupOwner.of(node, data.path(), path, options.maxWait()))
            .orElse("");
    this.space = new BackupSpace(data, options);
    this.lock = new WriterLock(config.backupDirectory().orElse(data.path()), owner);
    this.thread =
        config.backupDirectory().map(path -> new DiskThread("dengine-backup", () -> run(path)));
    this.continuous =
        config
            .backupDirectory()
            .filter(unused -> config.backupContinuous())
            .map(path -> new ContinuousBackup(node, archiveIn(path), interval, space, lock));
    this.probe =
        config.backupDirectory().map(path -> new VolumeProbe(path, options, this::isRunning));
    this.lostBackups = new LostFiles(node.id());
    this.lostArchive = new LostFiles(node.id());
  }

  /// The newest backup in this directory that any disk of any cluster has saved with this node id.
  public static Optional<Path> newestOfNode(Path directory, int nodeId) throws IOException {
    return BackupDirectory.newestOfNode(directory, nodeId);
  }

  /// The time between two backups; zero if they are off.
  public Duration interval() {
    return interval;
  }

  /// The number of failed attempts to take a backup or to delete old ones.
  public long failures() {
    return failures.get();
  }

  /// Starts the schedule if `backup.directory` is set.
  public void start() {
    archiver().ifPresent(ArchiveThread::start);
    thread.ifPresent(DiskThread::start);
    probe.map(VolumeProbe::thread).ifPresent(DiskThread::start);
  }

  /// Empty without `backup.continuous`. It outlives [#close], to archive the node's last writes.
  public Optional<ArchiveThread> archiver() {
    return continuous.map(ContinuousBackup::thread);
  }

  /// Empty without `backup.continuous`.
  public Optional<ArchiveStatus> archiveStatus() {
    return continuous.map(ContinuousBackup::status);
  }

  /// The age of the newest moment that can be restored; zero without `backup.continuous`.
  public Duration archiveAge() {
    return Duration.ofMillis(archiveStatus().map(ArchiveStatus::getAgeMs).orElse(0L));
  }

  public long archiveFailures() {
    return archiveStatus().map(ArchiveStatus::getFailures).orElse(0L);
  }

  public long archiveGaps() {
    return archiveStatus().map(ArchiveStatus::getGaps).orElse(0L);
  }

  /// The part of the node's status that describes its backups. It never touches their disk.
  public StatusResponse status() {
    BackupStatus.Builder backup = BackupStatus.newBuilder();
    // Read first, so that it never vouches for the predecessor of the backup that it continues.
    archiveStatus().ifPresent(backup::setArchive);
    Held last = newest;
    oldest
        .filter(unused -> !last.file.isEmpty())
        .map(first -> continuous.map(it -> it.firstMomentOf(first)).orElse(first.begun()))
        .ifPresent(moment -> backup.setOldestMomentMs(moment.toEpochMilli()));
    backup
        .setIntervalMs(interval.toMillis())
        .setLastFile(last.file)
        .setAgeMs(last.age().toMillis())
        .setFailure(probe.flatMap(VolumeProbe::problem).orElse(failure))
        .setLoss(LostFiles.notice(lostBackups, lostArchive, Instant.now()));
    return StatusResponse.newBuilder().setBackup(backup).build();
  }

  /// The age of the last good scheduled backup in the directory, or the uptime if there is none.
  public Duration age() {
    return held.age();
  }

  private BackupDirectory open(Path path) throws IOException {
    return new BackupDirectory(path.toAbsolutePath(), owner)
        .forCluster(node.identity().clusterId());
  }

  private Archive archiveIn(Path path) {
    return Archive.in(options.archiveDisk(), path.toAbsolutePath(), owner);
  }

  private void run(Path path) {
    try {
      if (follow(path) && !held.file.isEmpty()) {
        lastTakenNanos = held.nanos;
        awaitNext(path, true);
      }
      Duration retry = FIRST_RETRY;
      while (isRunning()) {
        if (attempt(path, Occasion.SCHEDULE)) {
          retry = FIRST_RETRY;
          // Some mounts look unwritable but accept writes. Polling them would cause a backup every
          // few seconds, and rotate out all older ones.
          awaitNext(path, looksUsable(path));
        } else if (isRunning()) {
          awaitRetry(path, atMostInterval(retry));
          retry = atMostInterval(retry.multipliedBy(2));
        }
      }
    } catch (InterruptedException stopping) {
      // The node is closing.
    } finally {
      lock.leave();
    }
  }

  /// Returns early if the directory is gone or unwritable, which would otherwise go unnoticed for a
  /// whole interval.
  private void awaitNext(Path path, boolean poll) throws InterruptedException {
    while (isRunning() && untilNext().isPositive()) {
      pause(path, atMostPoll(untilNext()));
      boolean hasChanged = follow(path);
      if ((poll && !looksUsable(path)) || (hasChanged && takesEarlyBackup())) {
        return;
      }
    }
  }

  private Duration untilNext() {
    return interval.minusNanos(System.nanoTime() - lastTakenNanos);
  }

  /// A volume may return without the backup that was due while it was away. This happens only once
  /// per interval, because a script may move each new backup elsewhere.
  private boolean takesEarlyBackup() {
    long now = System.nanoTime();
    if (held.file.isEmpty() || age().compareTo(interval) < 0 || now - nextEarlyBackup < 0) {
      return false;
    }
    nextEarlyBackup = now + interval.toNanos();
    return true;
  }

  /// Returns early if a volume has been mounted or has returned.
  private void awaitRetry(Path path, Duration time) throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    boolean wasUsable = looksUsable(path);
    while (isRunning() && end - System.nanoTime() > 0) {
      Thread.sleep(atMostPoll(Duration.ofNanos(end - System.nanoTime())));
      surveyIfDue(path);
      if (follow(path) || (!wasUsable && looksUsable(path))) {
        return;
      }
    }
  }

  private Duration atMostPoll(Duration time) {
    return time.compareTo(options.pollInterval()) < 0 ? time : options.pollInterval();
  }

  /// Sleeps, except to take the backups that the archive needs.
  private void pause(Path path, Duration time) throws InterruptedException {
    long end = System.nanoTime() + time.toNanos();
    long step = (continuous.isPresent() ? options.archiving().mark() : time).toNanos();
    while (isRunning() && end - System.nanoTime() > 0) {
      surveyIfDue(path);
      if (continuous.isPresent() && continuous.get().needsBackup() && !follow(path)) {
        var unused = attempt(path, Occasion.GAP);
        continuous.get().gapBackupEnded();
      }
      Thread.sleep(Duration.ofNanos(Math.min(step, end - System.nanoTime())));
    }
  }

  private static boolean looksUsable(Path path) {
    return Files.isDirectory(path) && Files.isWritable(path);
  }

  /// Makes the status follow the backups that the directory holds. Returns whether they differ from
  /// those that this process knew.
  private boolean follow(Path path) {
    Map<Path, Long> found = lengthsIn(path);
    if (found.equals(known)) {
      return false;
    }
    boolean hasAppeared = !known.entrySet().containsAll(found.entrySet());
    known = new HashMap<>(found);
    if (hasAppeared) {
      failure = ""; // of another volume; a backup that is still due is attempted at once
    }
    try {
      if (found.isEmpty() || !takeOver(open(path), hasAppeared)) {
        held = new Held("", startNanos);
        newest = held;
        continuous.ifPresent(ContinuousBackup::foundNone);
      }
    } catch (IOException | RuntimeException e) {
      failed("backup-failed", "the backup failed", path, e);
    }
    if (hasSurveyed) {
      survey(path);
    }
    return true;
  }

  private void surveyIfDue(Path path) {
    if ((continuous.isPresent() && continuous.get().takesSurvey()) || !hasSurveyed) {
      survey(path);
    }
  }

  /// Finds out which files have been lost, and how far back the others reach.
  private void survey(Path path) {
    hasSurveyed = true;
    try {
      var unused = lostBackups.compareWith(backups.update(open(path)), Instant.now());
      oldest = backups.oldest();
      if (continuous.isPresent()) {
        continuous.get().survey(backups, lostArchive);
      }
    } catch (IOException | RuntimeException e) {
      if (isRunning()) {
        LOG.log(Level.WARNING, "event=backup-unreadable cause=\"{0}\"", e.toString());
      }
    }
  }

  private Map<Path, Long> lengthsIn(Path path) {
    try {
      return open(path).lengths();
    } catch (IOException | RuntimeException unreadable) {
      return Map.of(); // the next attempt reports the cause
    }
  }

  /// Returns whether there is an intact backup.
  private boolean takeOver(BackupDirectory directory, boolean hasAppeared) throws IOException {
    Optional<SavedBackup> scheduled = directory.newestVerified(Instant.now()).map(directory::read);
    BackupDirectory extra = directory.afterGaps();
    Optional<SavedBackup> afterGap = extra.newestVerified(Instant.now()).map(extra::read);
    SavedBackup last = scheduled.or(() -> afterGap).orElse(null);
    if (last == null) {
      return false;
    }
    SavedBackup latest = afterGap.filter(it -> !it.begun().isBefore(last.begun())).orElse(last);
    held = Held.of(last);
    try {
      if (continuous.isPresent()) {
        afterGap.map(SavedBackup::begun).ifPresent(continuous.get()::foundGapBackup);
        continuous.get().found(latest, hasAppeared);
      }
    } finally {
      newest = Held.of(latest);
    }
    return true;
  }

  private boolean attempt(Path path, Occasion occasion) throws InterruptedException {
    BackupDirectory directory;
    SavedBackup saved;
    try {
      lock.require();
      directory = open(path);
      directory.deleteParts();
      saved = backUp(occasion == Occasion.GAP ? directory.afterGaps() : directory, occasion);
    } catch (IOException | ExecutionException | RuntimeException e) {
      if (e instanceof BackupSpace.Full) {
        makeRoom(path);
      }
      failed("backup-failed", "the backup failed", path, e);
      return false;
    }
    prepareRetention(path);
    try {
      lock.require();
      if (occasion == Occasion.SCHEDULE) {
        directory.retain(config.backupRetain(), saved.begun());
      }
      directory.retainAfterGaps(config.backupRetain(), saved.begun());
      // A lost backup may be copied back. Erased data must not stay beyond the interval, though.
      if (occasion == Occasion.SCHEDULE || !lostBackups.hasLoss()) {
        directory.trim(archiveIn(path), continuous.isPresent());
      }
      failure = "";
    } catch (IOException | RuntimeException e) {
      failed("backup-cleanup-failed", "old backups could not be deleted", path, e);
    }
    survey(path);
    // Retention is no change from outside, unless the new backup is gone too.
    Map<Path, Long> kept = lengthsIn(path);
    if (kept.containsKey(Path.of(held.file)) && kept.containsKey(saved.file())) {
      known.keySet().retainAll(kept.keySet());
    }
    return true;
  }

  /// Notes earlier losses, because no file that disappears before the next survey counts as one.
  private void prepareRetention(Path path) {
    survey(path);
    lostBackups.excuseDeletions();
    lostArchive.excuseDeletions();
  }

  /// An archive may have taken the space, and would otherwise shrink only after a new backup.
  private void makeRoom(Path path) {
    try {
      if (!archiveIn(path).files().isEmpty()) {
        prepareRetention(path);
        BackupDirectory directory = open(path);
        directory.retainExisting(config.backupRetain(), Instant.now());
        directory.trim(archiveIn(path), continuous.isPresent());
      }
    } catch (IOException | RuntimeException e) {
      failed("backup-cleanup-failed", "old backups could not be deleted", path, e);
    }
    survey(path);
  }

  private SavedBackup backUp(BackupDirectory directory, Occasion occasion)
      throws IOException, ExecutionException, InterruptedException {
    catchUp();
    archiver().ifPresent(ArchiveThread::awaitSeries);
    int repairs = repairs();
    long start = System.nanoTime();
    Instant time = Instant.now();
    long snapshotBytes = node.throttledSnapshot().get().bytes();
    // RocksDB's snapshot is compressed, and the backup is not.
    long bytes = Math.max(snapshotBytes, node.capacity().usedBytes());
    space.requireForBackup(directory.path(), bytes);
    SavedBackup saved =
        directory.add(
            time,
            file -> {
              var unused = admin.saveExistingSnapshot(new PacedFileStream(file, bytesPerSecond));
              // Checked last, because divergence is detected with a delay.
              requireTrusted(node.replicas(), node.id());
              if (repairs() != repairs) {
                throw new IOException("this node's state was repaired during the backup");
              }
            });
    record(saved, start, occasion);
    LOG.log(
        Level.INFO,
        "event=backup-saved node={0} file=\"{1}\" millis={2}",
        String.valueOf(node.id()),
        directory.file(time),
        String.valueOf(Duration.ofNanos(System.nanoTime() - start).toMillis()));
    return saved;
  }

  private void record(SavedBackup saved, long start, Occasion occasion) {
    newest = new Held(saved.file().toString(), start);
    continuous.ifPresent(it -> it.saved(saved, start));
    known.put(saved.file(), saved.bytes());
    backups.add(saved);
    lostBackups.add(saved.file(), saved.begun());
    if (occasion == Occasion.SCHEDULE) {
      lastTakenNanos = start;
    }
    if (occasion == Occasion.SCHEDULE || held.file.isEmpty()) {
      held = newest;
    }
  }

  /// Waits until this node has applied every committed write. Otherwise a partitioned node would
  /// keep saving its stale state and report success.
  private void catchUp() throws IOException, InterruptedException {
    Duration timeout = atMostInterval(MAX_QUORUM_WAIT);
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        var unused = node.read(true, node::appliedIndex, timeout);
        return;
      } catch (NodeException e) {
        if (!isRunning() || System.nanoTime() - deadline > 0) {
          throw new IOException(
              "cannot confirm that this node is up to date: " + e.getMessage(), e);
        }
        Thread.sleep(QUORUM_POLL);
      }
    }
  }

  private int repairs() {
    return node.replicas().member(node.id()).map(ReplicaStatus.Member::repairs).orElse(0);
  }

  static void requireTrusted(ReplicaStatus replicas, int nodeId) throws IOException {
    if (replicas.member(nodeId).filter(self -> self.state().isAlarming()).isPresent()) {
      throw new IOException("this node's state differs from other replicas; see 'dengine status'");
    }
  }

  private void failed(String event, String what, Path path, Exception cause) {
    if (isRunning()) {
      String reason = reason(path, cause);
      failure = what + ": " + reason;
      failures.incrementAndGet();
      LOG.log(
          Level.WARNING,
          "event={0} node={1} directory=\"{2}\" cause=\"{3}\"",
          event,
          String.valueOf(node.id()),
          path.toAbsolutePath(),
          reason);
    }
  }

  private static String reason(Path path, Exception cause) {
    // The message of a FileSystemException is often only a path.
    return cause instanceof FileSystemException
        ? PathMistakes.unwritable(path).orElseGet(cause::toString)
        : Objects.requireNonNullElseGet(cause.getMessage(), cause::toString);
  }

  private Duration atMostInterval(Duration time) {
    return time.compareTo(interval) < 0 ? time : interval;
  }

  private boolean isRunning() {
    return !closed && !node.terminated().isDone();
  }

  /// Aborts a backup in progress and deletes its partial file.
  @Override
  public void close() {
    closed = true;
    probe.map(VolumeProbe::thread).ifPresent(DiskThread::interrupt);
    thread.ifPresent(DiskThread::interrupt);
    thread.ifPresent(it -> it.awaitEnd(options.maxWait()));
  }
}
