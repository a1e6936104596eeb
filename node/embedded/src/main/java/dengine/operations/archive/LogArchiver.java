package dengine.operations.archive;

import dengine.api.log.SafeLogger;
import dengine.engine.Node;
import dengine.engine.application.CommittedEntries;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Copies a node's committed entries into its [Archive]. The node never waits for it, and does not
/// keep its log for it, so its disk may be slow, hung or full.
///
/// After a start or a failure, it continues after the last file if the log has that file's last
/// entry. Otherwise the entries in between are gone, or the node has another history now. It then
/// begins a new [Series], which is of use only after the next backup.
///
/// One thread runs the rounds, and any may read the [#status].
public final class LogArchiver {
  private static final System.Logger LOG = SafeLogger.of(LogArchiver.class.getName());
  private static final int READ_BYTES = 256 << 10;
  private static final long HURRIED_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /// How often the archiver works.
  ///
  /// @param mark the time between two marks, after each of which the new entries are copied
  /// @param file the time between two files, unless they fill up sooner
  public record Intervals(Duration mark, Duration file) {
    public static final Intervals DEFAULT =
        new Intervals(Duration.ofMillis(500), Duration.ofSeconds(10));
  }

  /// Decides whether another file may be written.
  public interface SpaceCheck {
    /// Throws if the file could take the space that the next backup needs.
    void require() throws IOException;
  }

  /// How the archive is doing.
  ///
  /// @param series null until the node has caught up, and has looked at the archive
  /// @param markedAt the monotonic time of the newest mark that this process has published
  /// @param failure why the last attempt has failed; empty if a file was published since
  public record Status(
      @Nullable Series series, OptionalLong markedAt, String failure, long failures) {}

  private final Node node;
  private final Archive archive;
  private final Intervals intervals;
  private final SpaceCheck space;
  private final Runnable wake;
  private final Marks marks;
  private final Instant startedAt;
  private volatile Status status = new Status(null, OptionalLong.empty(), "", 0);
  private volatile CompletableFuture<?> hurriesUntil = CompletableFuture.completedFuture(null);

  /// Null after a start or a failure, until the place to continue is known.
  private @Nullable ArchiveWriter file;

  /// The entry after which the archive would continue, while it is looked up in the log.
  private @Nullable Candidate candidate;

  /// The last file of this series; null if it has none.
  private @Nullable ArchiveFile previous;

  private @Nullable CompletableFuture<CommittedEntries> read;
  private Instant lastFileTime = Instant.EPOCH;
  private long nextMark;
  private long nextRead;
  private long nextFile;

  /// @param id null for a new series, which begins with whichever entry has its first index
  private record Candidate(Series series, @Nullable EntryId id) {
    long index() {
      return id == null ? series.firstIndex() : id.index();
    }
  }

  /// Creates an archiver that does nothing until its first round.
  ///
  /// @param wake causes another [#round]; any thread calls it, and it must not block
  public LogArchiver(
      Node node, Archive archive, Intervals intervals, SpaceCheck space, Runnable wake) {
    this.node = node;
    this.archive = archive;
    this.intervals = intervals;
    this.space = space;
    this.wake = wake;
    this.marks = new Marks(node, wake);
    this.startedAt = Instant.ofEpochMilli(node.clock().wallMillis());
    this.nextMark = node.clock().nanoTime();
    this.nextRead = nextMark;
  }

  public Status status() {
    return status;
  }

  /// The last entry that the log need not keep; 0 while no file is open. Only between rounds.
  public long copiedIndex() {
    return file == null ? 0 : file.last().index();
  }

  /// Follows the log closely until a task has ended that compacts all of it. Any thread.
  public void hurryUntil(CompletableFuture<?> end) {
    hurriesUntil = end;
    wake.run();
  }

  /// Takes the next step, and returns the monotonic time at which the next round is due.
  public long round() {
    long now = node.clock().nanoTime();
    long confirmed = marks.confirmed();
    marks.collect();
    if (now - nextMark >= 0) {
      nextMark = now + intervals.mark.toNanos();
      marks.request();
    }
    if (file != null
        && (marks.confirmed() > confirmed
            || (!hurriesUntil.isDone() && nextRead - now > HURRIED_NANOS))) {
      nextRead = now;
    }
    try {
      work(now);
    } catch (IOException | RuntimeException failure) {
      failed(failure);
      nextRead = now + 4 * intervals.mark.toNanos();
    }
    return read == null && marks.confirmed() > 0 && nextRead - nextMark < 0 ? nextRead : nextMark;
  }

  private void work(long now) throws IOException {
    CompletableFuture<CommittedEntries> pending = read;
    if (pending != null && pending.isDone()) {
      read = null;
      CommittedEntries found = pending.join();
      boolean hasMore = file == null ? resume(found, now) : copy(file, found, now);
      long pause = hurriesUntil.isDone() ? intervals.mark.toNanos() : HURRIED_NANOS;
      nextRead = hasMore ? now : now + pause;
    }
    if (read == null && now - nextRead >= 0 && marks.confirmed() > 0) {
      read =
          file == null
              ? node.services().committedEntries(candidate().index(), 1)
              : node.services().committedEntries(file.last().index() + 1, READ_BYTES);
      var unused = read.thenRun(wake);
    }
  }

  private Candidate candidate() throws IOException {
    if (candidate == null) {
      archive.disk().createDirectory(archive.path());
      space.require();
      List<ArchiveFile> files = archive.files();
      candidate = files.isEmpty() ? newSeries("the archive is empty") : after(files.getLast());
    }
    return candidate;
  }

  private Candidate after(ArchiveFile last) throws IOException {
    previous = last;
    lastFileTime = last.time().isAfter(lastFileTime) ? last.time() : lastFileTime;
    try {
      ArchiveContent content = archive.read(last);
      return last.lastIndex() > marks.confirmed()
              || content.series().clusterId() != node.identity().clusterId()
          ? newSeries("the archive ends with entries that this cluster does not have")
          : new Candidate(content.series(), content.last());
    } catch (ArchiveContent.Corrupt corrupt) {
      return newSeries(String.valueOf(corrupt.getMessage()));
    }
  }

  private Candidate newSeries(String why) {
    boolean isGap = previous != null;
    previous = null;
    LOG.log(
        isGap ? Level.WARNING : Level.INFO,
        "event=%s node=%d revision=%d detail=\"%s\""
            .formatted(
                isGap ? "archive-gap" : "archive-started", node.id(), marks.confirmed(), why));
    return new Candidate(
        new Series(node.identity().clusterId(), marks.confirmed(), startedAt), null);
  }

  /// Opens a file if the log has the candidate. Returns whether the next read is due at once.
  private boolean resume(CommittedEntries found, long now) throws IOException {
    Candidate wanted = candidate();
    if (found.entries().isEmpty() && wanted.index() > found.base().index()) {
      return false; // after a repair, the state is ahead of the log
    }
    EntryId actual =
        found.entries().isEmpty()
            ? EntryId.of(found.base())
            : EntryId.of(found.entries().getFirst());
    if (wanted.id == null ? actual.index() != wanted.index() : !wanted.id.matches(actual)) {
      candidate = newSeries("the log no longer has the entry %d".formatted(wanted.index()));
      return wanted.id != null;
    }
    file = new ArchiveWriter(archive, wanted.series, wanted.id == null ? actual : wanted.id);
    status = new Status(wanted.series, status.markedAt, status.failure, status.failures);
    candidate = null;
    nextFile = now;
    return true;
  }

  /// Returns whether the next read is due at once.
  private boolean copy(ArchiveWriter open, CommittedEntries found, long now) throws IOException {
    open.add(found.entries());
    if (open.last().index() < found.base().index()) {
      publish(open); // the entries before a gap still continue the earlier backups
      reset();
      return true;
    }
    if (open.isFull() || now - nextFile >= 0) {
      publish(open);
      space.require();
      file = new ArchiveWriter(archive, Objects.requireNonNull(status.series), open.last());
      nextFile = now + intervals.file.toNanos();
    }
    return open.last().index() < found.lastIndex();
  }

  private void publish(ArchiveWriter open) throws IOException {
    if (previous != null && archive.isIncomplete(previous)) {
      throw new IOException(
          archive.pathOf(previous) + " was removed; copy the files, but do not move them");
    }
    lastFileTime =
        Instant.ofEpochMilli(Math.max(node.clock().wallMillis(), lastFileTime.toEpochMilli() + 1));
    List<Mark> covered = marks.upTo(open.last().index());
    previous = open.publish(covered, lastFileTime);
    file = null;
    OptionalLong markedAt = marks.published(covered.size());
    if (!status.failure.isEmpty()) {
      LOG.log(Level.INFO, "event=archive-resumed node=" + node.id());
    }
    status =
        new Status(
            status.series, markedAt.isPresent() ? markedAt : status.markedAt, "", status.failures);
  }

  /// Publishes what has been copied. No round may follow.
  public void finish() {
    try {
      if (file != null) {
        publish(file);
      }
    } catch (IOException | RuntimeException failure) {
      failed(failure);
    }
  }

  private void failed(Exception cause) {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException | RuntimeException alsoFailed) {
      cause.addSuppressed(alsoFailed);
    }
    // The message of a subclass is often only a path.
    String why =
        cause.getClass() == IOException.class
            ? String.valueOf(cause.getMessage())
            : cause.toString();
    if (status.failure.isEmpty()) {
      LOG.log(
          Level.WARNING,
          "event=archive-failed node=%d directory=\"%s\" cause=\"%s\""
              .formatted(node.id(), archive.path(), why));
    }
    status = new Status(status.series, status.markedAt, why, status.failures + 1);
    reset();
  }

  private void reset() {
    file = null;
    candidate = null;
    read = null;
    marks.forgetConfirmed();
  }
}
