package dengine.tables.runner;

import dengine.engine.application.BuiltInServices;
import dengine.json.RequestName;
import dengine.tables.runner.TimerRows.Stored;
import dengine.tables.transaction.Keys;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds a timer that ends the leader's process, as by exhausting the heap. Owned by the runner.
///
/// Such a timer leaves no trace, and is due again under the next leader. So a leader that finds
/// timers due stores a marker first, and deletes it once it has got past them. If its successor
/// finds the marker, it is *strict*: it runs those timers one by one, and commits a mark on each
/// before its run. An ordinary failover thus costs one log entry, and no attempt. A leader that is
/// deposed before such a run is committed tells its successor, which retracts the mark.
///
/// The built-in services run none of the application's code, so they are never on probation.
final class Probation {

  /// A timer that has ended so many processes waits for an operator.
  static final int MAX_DEATHS = 3;

  /// The marker lasts for at most so many runs.
  private static final int RUNS = 1024;

  /// In milliseconds.
  private static final int MAX_JITTER = 1000;

  private static final byte[] MARKER = Keys.of(Keys.PROBATION);

  private final RunnerParts<?, ?> parts;
  private final PendingRows rows;
  private final TimerRows timers;

  /// The marker covers the timers that are due by this cluster time.
  private long horizon;

  private int runsLeft;
  private boolean isStrict;

  /// The batch that must be applied before the next timer runs.
  private @Nullable Batch awaited;

  /// The id of the timer that this leader has marked, and has yet to run.
  private @Nullable String marked;

  /// The timers that have run with a mark, with the batches of those runs, until these are applied.
  private final Map<String, Batch> ran = new LinkedHashMap<>();

  Probation(RunnerParts<?, ?> parts, PendingRows rows, TimerRows timers) {
    this.parts = parts;
    this.rows = rows;
    this.timers = timers;
  }

  /// Starts before the first timer of an epoch. A crash may have set the cluster time back, so a
  /// timer that was due then may not be yet.
  void start(long timeOfDay, long clusterTime) {
    if (BuiltInServices.isBuiltIn(parts.service().name())) {
      return;
    }
    horizon = clusterTime + Runner.RECORD_TIME.toMillis();
    isStrict = rows.layer.get(MARKER) != null;
    if (isStrict || (parts.host().permitsNewRows() && coversAny(timeOfDay))) {
      runsLeft = RUNS;
      rows.put(MARKER, new byte[0]);
      awaitOpenBatch();
    }
  }

  private boolean coversAny(long timeOfDay) {
    return timers.due(true, timeOfDay) != null || timers.due(false, horizon) != null;
  }

  /// Lets no timer run until the open batch is applied.
  void awaitOpenBatch() {
    rows.open.commitEvenWithoutCalls();
    awaited = rows.open;
  }

  /// Whether no timer may run. The end of a batch wakes the runner.
  boolean isWaiting() {
    awaited = awaited == null || awaited.isApplied() ? null : awaited;
    return awaited != null;
  }

  /// The ids of the timers that the log may show as marked by this leader.
  Stream<String> unfinished() {
    ran.values().removeIf(Batch::isApplied);
    return Stream.concat(ran.keySet().stream(), Stream.ofNullable(marked)).distinct();
  }

  /// Takes back a mark of an earlier leader, whether or not it has already counted as a death.
  void retract(String id, long clusterTime) {
    Stored timer = timers.find(id);
    if (timer != null && hasDied(timer)) {
      timers.replace(id, timer.withMarks(timer.marks() - 1));
    } else if (timer != null && timer.deaths() > 0) {
      timers.replace(id, timer.withMarks(timer.marks() - 2).dueAt(clusterTime));
    }
  }

  /// The timer that must run next, because it has been marked for that. If it may no longer run, it
  /// loses its mark.
  @Nullable Stored next(Predicate<Stored> mayRun) {
    Stored timer = marked == null ? null : timers.find(marked);
    // Otherwise, a command has canceled or replaced it.
    if (timer != null && timer.isMarked()) {
      if (mayRun.test(timer)) {
        return timer;
      }
      timers.replace(timer.timer().id(), timer.withMarks(timer.marks() - 1));
      rows.open.commitEvenWithoutCalls();
    }
    marked = null;
    return null;
  }

  /// Whether an earlier leader has marked this timer, and has not completed its run.
  boolean hasDied(Stored timer) {
    return timer.isMarked() && !timer.timer().id().equals(marked);
  }

  /// Counts the death of a timer, and puts it off. All services of a node have lost the same
  /// leader, so their delays differ, or a fatal timer would end each attempt of an innocent one.
  void countDeath(Stored timer, long clusterTime) {
    String id = timer.timer().id();
    var random = new SplittableRandom(Objects.hash(parts.service().name(), id, timer.marks()));
    timers.replace(
        id, timer.withMarks(timer.marks() + 1).retried(clusterTime + random.nextInt(MAX_JITTER)));
  }

  /// Returns whether a due timer may run now. If not, it is marked, and is [#next].
  boolean admits(Stored timer) {
    if (timer.isMarked() || !(isStrict || timer.deaths() > 0)) {
      if (timer.isMarked()) {
        ran.values().removeIf(Batch::isApplied);
        ran.put(timer.timer().id(), rows.open);
      }
      marked = null;
      if (runsLeft > 0 && --runsLeft == 0) {
        end();
      }
      return true;
    }
    marked = timer.timer().id();
    timers.replace(marked, timer.withMarks(timer.marks() + 1));
    awaitOpenBatch();
    String name = RequestName.of(timer.timer().json());
    parts
        .monitor()
        .log
        .report(
            "timer-runs-alone",
            name,
            () -> "request=" + name + " detail=\"it was due when an earlier leader stopped\"");
    return false;
  }

  /// No timer is due at the moment.
  void idle(long timeOfDay) {
    if (runsLeft > 0 && !coversAny(timeOfDay)) {
      end();
    }
  }

  private void end() {
    runsLeft = 0;
    isStrict = false;
    rows.delete(MARKER);
    rows.open.commitEvenWithoutCalls();
  }
}
