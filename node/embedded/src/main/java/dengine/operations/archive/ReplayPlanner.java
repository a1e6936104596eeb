package dengine.operations.archive;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes one [ReplayPlan].
final class ReplayPlanner {
  /// A replay to a time leaves out no write that is older by more than this.
  private static final Duration MAX_MARK_AGE = Duration.ofSeconds(10);

  private static final String TOO_EARLY =
      "the backup is not known to be older than that; use an earlier backup";

  private final Archive archive;
  private final ReplayPlan.Base backup;
  private final EntryId start;
  private final Target target;
  private final List<ArchiveFile> chain = new ArrayList<>();
  private EntryId end;
  private @Nullable Series series;
  private @Nullable Mark mark;
  private @Nullable ArchiveFile unfinished;

  ReplayPlanner(Archive archive, ReplayPlan.Base backup, Target target) {
    this.archive = archive;
    this.backup = backup;
    this.start = EntryId.of(backup.point());
    this.target = target;
    this.end = start;
  }

  ReplayPlan plan(Consumer<ArchiveFile> progress) throws IOException {
    if (target instanceof Target.Revision(long revision) && revision < start.index()) {
      return endAt(start.index(), "the backup is newer than that; use an earlier backup");
    }
    List<ArchiveFile> files = new ArrayList<>(archive.files());
    ArchiveFile incomplete =
        !files.isEmpty() && archive.isIncomplete(files.getLast()) ? files.removeLast() : null;
    try {
      for (ArchiveFile file : files.subList(firstOf(files), files.size())) {
        ReplayPlan finished = follow(file, archive.read(file));
        if (finished != null) {
          return finished;
        }
        progress.accept(file);
      }
    } catch (ArchiveContent.Corrupt corrupt) {
      return stoppedBy(corrupt.getMessage() + "; use another copy, or another node's backup");
    }
    unfinished = incomplete;
    if (chain.isEmpty()) {
      return stoppedBy("no file in " + archive.path() + " continues this backup");
    }
    return target instanceof Target.Latest
        ? endAt(end.index(), null)
        : stoppedBy("the archive ends before that");
  }

  /// The position of the first file that has the backup's entry; the size if there is none.
  ///
  /// After a cluster's disks were reverted, two series may have equal entries at that index. The
  /// backup then belongs to the later one, unless it is older than that series.
  private int firstOf(List<ArchiveFile> files) throws IOException {
    int first = files.size();
    Series found = null;
    ArchiveContent.Corrupt unreadable = null;
    for (int i = 0; i < files.size(); i++) {
      long last = files.get(i).lastIndex();
      long before = i == 0 ? 0 : files.get(i - 1).lastIndex();
      // A series begins with a file that is published at once, so it ends close to its start.
      if (last < start.index() || (found != null && before > start.index() && last >= before)) {
        continue;
      }
      try {
        ArchiveContent content = archive.read(files.get(i));
        Series own = content.series();
        if (own.clusterId() == backup.clusterId()
            && content.holds(start)
            && (found == null || (!own.equals(found) && !own.since().isAfter(backup.created())))) {
          first = i;
          found = own;
        }
      } catch (ArchiveContent.Corrupt corrupt) {
        unreadable = unreadable == null ? corrupt : unreadable;
      }
    }
    if (found == null && unreadable != null) {
      throw unreadable;
    }
    return first;
  }

  /// Returns null if the target lies beyond this file.
  private @Nullable ReplayPlan follow(ArchiveFile file, ArchiveContent content) {
    if (series != null && !(series.equals(content.series()) && end.matches(content.after()))) {
      return stoppedBy(
          "the archive has a gap or another history after revision %d, before %s; use a later backup, or another node's"
              .formatted(end.index(), file.name()));
    }
    series = content.series();
    end = content.last();
    chain.add(file);
    for (Mark next : content.marks()) {
      if (target instanceof Target.Time(Instant time) && next.time().isAfter(time)) {
        return endBefore(next, time);
      }
      if (next.revision() >= start.index()
          && !(target instanceof Target.Revision(long revision) && next.revision() > revision)) {
        mark = next;
      }
    }
    return target instanceof Target.Revision(long revision) && revision <= end.index()
        ? endAt(revision, null)
        : null;
  }

  private ReplayPlan endBefore(Mark next, Instant time) {
    if (mark == null) {
      return endAt(start.index(), TOO_EARLY);
    }
    boolean isVague =
        next.revision() > mark.revision() && mark.time().plus(MAX_MARK_AGE).isBefore(time);
    return endAt(
        mark.revision(),
        isVague
            ? "this node could not date the revisions %d to %d; name a revision, or use another node's backup"
                .formatted(mark.revision() + 1, next.revision())
            : null);
  }

  /// The archive goes no further, which does not matter if the target is exactly its end.
  private ReplayPlan stoppedBy(String obstacle) {
    if (target instanceof Target.Time(Instant time) && mark != null && mark.time().equals(time)) {
      return endAt(mark.revision(), null);
    }
    return endAt(end.index(), target.equals(new Target.Revision(end.index())) ? null : obstacle);
  }

  private ReplayPlan endAt(long revision, @Nullable String obstacle) {
    return new ReplayPlan(
        archive,
        List.copyOf(chain),
        revision,
        Optional.ofNullable(mark),
        Optional.ofNullable(obstacle),
        Optional.ofNullable(unfinished));
  }
}
