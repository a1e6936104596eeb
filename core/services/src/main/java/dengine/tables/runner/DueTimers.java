package dengine.tables.runner;

import dengine.json.RequestName;
import dengine.machine.definition.Job;
import dengine.tables.call.Outcome;
import dengine.tables.runner.TimerRows.Stored;
import dengine.tables.transaction.RowWalk;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides which timer runs next, and when one that cannot run or has failed gets its next turn.
/// Owned by the runner.
final class DueTimers {
  private static final long SPACE_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// Limits the log entries of the timers that wait behind a stuck consumer.
  private static final long FULL_FEED_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  final Probation probation;
  private final RowJobs rowJobs;

  private final RunnerParts<?, ?> parts;
  private final PendingRows rows;
  private final Header header;
  private final TimerRows timers;
  private final JobRows jobs;
  private final StartupJobs startup;
  private final Supplier<ClusterClock> clock;

  /// Why timers wait for an operator, by their ids. Other threads read it.
  private final Map<String, String> held;

  /// False until the release may run handlers.
  private boolean hasStarted;

  private long timeOfDay;

  /// Alternates, so that neither kind of timer can starve the other.
  private boolean wallClockFirst;

  /// When the last postponed timer is due. They keep their order, so that none of them starves.
  private long lastPostponed;

  private long resumeAt = Long.MIN_VALUE;

  /// The next timer while [only one-time jobs run][#runsOnlyOneTimeJobs], as of the last search.
  private @Nullable Stored nextOneTimeRun;

  DueTimers(
      RunnerParts<?, ?> parts,
      PendingRows rows,
      Header header,
      TimerRows timers,
      JobRows jobs,
      StartupJobs startup,
      Admission admission,
      Supplier<ClusterClock> clock) {
    this.parts = parts;
    this.rows = rows;
    this.header = header;
    this.timers = timers;
    this.jobs = jobs;
    this.startup = startup;
    this.clock = clock;
    this.rowJobs = new RowJobs(parts, header, timers, admission);
    this.probation = new Probation(parts, rows, timers);
    this.held = parts.monitor().heldTimers;
    held.clear();
  }

  /// @param hasGoneBack whether the clocks have been set back
  void setTimeOfDay(long wallMillis, boolean hasGoneBack) {
    timeOfDay = wallMillis;
    if (hasGoneBack && hasStarted) {
      jobs.deriveDailyTimers(timeOfDay);
    }
  }

  /// Prepares a round of a release that may run handlers.
  ///
  /// @param isNew whether no release has run the service before this epoch
  void begin(boolean isNew, long now) {
    if (!hasStarted) {
      hasStarted = true;
      if (isNew) {
        jobs.migrations.skipRemoved();
      }
      startup.start(jobs.takeOver(timeOfDay, clock.get().atMost(now)), isNew);
      probation.start(timeOfDay, clock.get().atMost(now));
    }
    if (jobs.migrations.beginNext()) {
      probation.awaitOpenBatch(); // or a fatal row would leave no timer for the next leader to find
    }
    held.keySet().removeIf(id -> !hasFailed(timers.find(id)));
  }

  private static boolean hasFailed(@Nullable Stored timer) {
    return timer != null && timer.failures() > 0;
  }

  /// Whether commands have to wait for a batch, because a one-time job does.
  boolean holdsCommands() {
    return startup.isActive() && probation.isWaiting();
  }

  /// A timer that is due; null if there is none.
  @Nullable Stored next(long now) {
    if (!hasStarted || startup.isActive() || now < resumeAt || probation.isWaiting()) {
      return null;
    }
    Stored due = probation.next(this::mayStillRun);
    if (due == null && runsOnlyOneTimeJobs()) {
      due =
          jobs.unfinishedOneTimeRuns()
              .min(Comparator.comparingLong(run -> millisUntil(run, now)))
              .orElse(null);
      nextOneTimeRun = due;
      return due != null && millisUntil(due, now) <= 0 ? due : null;
    }
    due = due != null ? due : next(wallClockFirst, now);
    due = due != null ? due : next(!wallClockFirst, now);
    if (due == null) {
      probation.idle(timeOfDay);
    }
    return due;
  }

  /// A pause does not stop commands, so it must not hold back what has to precede them.
  private boolean runsOnlyOneTimeJobs() {
    return header.isPaused || startup.awaitsContinuation();
  }

  /// A pause may have begun, or the clocks may have jumped, since a timer was marked for its run.
  private boolean mayStillRun(Stored marked) {
    String id = marked.timer().id();
    return obstacleTo(marked) == null
        && !jobs.dates.isEarly(marked.timer(), timeOfDay)
        && (!header.isPaused
            || jobs.unfinishedOneTimeRuns().anyMatch(run -> run.timer().id().equals(id)));
  }

  private @Nullable Stored next(boolean byWallClock, long now) {
    return timers.due(byWallClock, byWallClock ? timeOfDay : clock.get().atLeast(now));
  }

  private long millisUntil(Stored stored, long now) {
    return stored.timer().due()
        - (stored.timer().byWallClock() ? timeOfDay : clock.get().atLeast(now));
  }

  /// Milliseconds until a timer may be due; [Long#MAX_VALUE] if none will.
  long millisToNext(long now) {
    if (!hasStarted || header.timers == 0 || probation.isWaiting()) {
      return Long.MAX_VALUE;
    }
    if (startup.isActive()) {
      return startup.millisToNextJob(now);
    }
    if (now < resumeAt) {
      return 1 + TimeUnit.NANOSECONDS.toMillis(resumeAt - now);
    }
    if (runsOnlyOneTimeJobs()) {
      return nextOneTimeRun == null ? Long.MAX_VALUE : millisUntil(nextOneTimeRun, now);
    }
    return Math.min(
        timers.earliest(false) - clock.get().atLeast(now),
        timers.earliest(true) - Math.max(0, timeOfDay));
  }

  /// Returns what to run for a due timer. If that must not run now, this puts it off, and returns
  /// null.
  HandlerCall.@Nullable OfTimer admit(Stored timer, long now) {
    long clusterTime = clock.get().atMost(now);
    String name = RequestName.of(timer.timer().json());
    String obstacle = obstacleTo(timer);
    Stored predecessor = jobs.predecessorOf(timer.timer());
    if (probation.hasDied(timer)) {
      // Any crash can cause this, so it must not count as a bug in a test of the service.
      log("timer-failed", name, "the previous leader has stopped during this run");
      probation.countDeath(timer, clusterTime);
      blockCommands(timer, now);
    } else if (obstacle != null) {
      held.put(timer.timer().id(), obstacle);
      log("timer-held", name, obstacle);
      if (timer.deaths() < Probation.MAX_DEATHS) {
        parts
            .host()
            .handlerFailed("timer-held request=" + name, new IllegalStateException(obstacle));
      }
      timers.replace(timer.timer().id(), timer.retried(clusterTime));
      blockCommands(timer, now);
    } else if (jobs.dates.isEarly(timer.timer(), timeOfDay)) {
      jobs.deriveDailyTimers(timeOfDay);
    } else if (predecessor != null) {
      waitFor(predecessor, timer, now);
    } else if (probation.admits(timer)) {
      held.remove(timer.timer().id());
      wallClockFirst = !wallClockFirst;
      return new HandlerCall.OfTimer(timer.withMarks(0), rowJobs.walkOf(timer));
    }
    rows.open.calls++;
    return null;
  }

  private void log(String event, String name, String detail) {
    parts
        .monitor()
        .log
        .report(event, name, () -> "request=%s detail=\"%s\"".formatted(name, detail));
  }

  /// Why a timer waits for an operator; null if it does not.
  private @Nullable String obstacleTo(Stored timer) {
    if (timer.deaths() < Probation.MAX_DEATHS) {
      return jobs.dates.obstacleTo(timer.timer(), timeOfDay);
    }
    return ("the process has ended in %1$d runs of a timer %2$s, which `dengine service timers %3$s"
            + " --failed` lists; after a fix, run `dengine service retry-timer %3$s ID`, or"
            + " discard it with `cancel-timer` unless it is a migration")
        .formatted(timer.deaths(), RequestName.of(timer.timer().json()), parts.service().name());
  }

  /// Puts the run of a job off until another timer has run.
  void waitFor(Stored other, Stored run, long now) {
    if (!jobs.postpone(run, other, clock.get().atMost(now))) {
      String why =
          ("the run for %s has waited for an hour, because the timer \"%s\" keeps renewing itself;"
                  + " a daily job must not start such a timer, so start it with Service.once")
              .formatted(JobTimers.dateOf(run.timer()), other.timer().id());
      retry(run, new IllegalStateException(why), now);
    }
  }

  /// Puts a timer off without running it, which is no failure.
  void postpone(Stored stored, long nanos, long now) {
    long due = clock.get().atMost(now) + 1 + TimeUnit.NANOSECONDS.toMillis(nanos);
    lastPostponed = Math.max(lastPostponed + 1, due);
    timers.replace(stored.timer().id(), stored.dueAt(lastPostponed));
    rows.open.calls++;
  }

  /// The effects of a timer's call are in the open batch.
  void applied(HandlerCall<?, ?> call, Stored timer, long now) {
    startup.ran(timer.timer().id(), null, now);
    RowWalk.Step step = call.step();
    rows.open.timersFired += RowJobs.continues(call) ? 0 : 1;
    if (step != null) {
      rows.open.jobRows += step.hasRow() ? 1 : 0;
      rowJobs.applied(call, timer, step, clock.get().atLeast(now));
    }
  }

  /// A timer's handler has thrown or was abandoned.
  void failed(HandlerCall<?, ?> call, Stored timer, Throwable problem, long now) {
    if (rowJobs.setAside(timer, call.step(), clock.get().atLeast(now))) {
      report(timer, "its row is set aside, see `dengine service timers --failed`", problem);
    } else {
      retry(timer, problem, now);
    }
  }

  /// A timer only lacks space or an index. As a failed timer, an operator might cancel it.
  void refused(Stored timer, Reply.Rejected why, long now) {
    postpone(timer, SPACE_PAUSE_NANOS, now);
    startup.ran(timer.timer().id(), why, now);
    if (why.reason() == Reply.Reason.OVERLOAD) {
      resumeAt = now + FULL_FEED_PAUSE_NANOS;
    }
  }

  private void retry(Stored timer, Throwable problem, long now) {
    report(timer, "it is retried", problem);
    timers.replace(timer.timer().id(), timer.retried(clock.get().atMost(now)));
    blockCommands(timer, now);
  }

  /// Has no effect unless commands wait for the timer that has failed.
  private void blockCommands(Stored timer, long now) {
    String why =
        ("it has failed; see the leader's log, and deploy a fix, roll back, or skip it with"
                + " `dengine service cancel-timer %s %s`")
            .formatted(parts.service().name(), timer.timer().id());
    startup.ran(timer.timer().id(), new Reply.Rejected(Reply.Reason.NOT_READY, why), now);
    Reply.Rejected forCommands = startup.refusal();
    if (forCommands != null) {
      held.putIfAbsent(timer.timer().id(), forCommands.message());
    }
  }

  private void report(Stored timer, String detail, Throwable problem) {
    String name = RequestName.of(timer.timer().json());
    parts.monitor().failed(name);
    parts.report("timer-failed", "request=%s detail=\"%s\"".formatted(name, detail), problem);
  }

  /// Carries out an operator's decision about a failed timer.
  ///
  /// @param clusterTime a lower bound
  Outcome decide(Payload.OfTimer decision, long clusterTime) {
    Stored failed = timers.find(decision.id());
    if (failed == null || failed.failures() == 0) {
      return new Outcome.Rejected(
          "there is no failed timer with this id; `dengine service timers --failed` lists them");
    }
    if (!decision.retries() && Job.Kind.MIGRATION.has(decision.id())) {
      return new Outcome.Rejected(
          "a migration and its rows cannot be canceled, because a release with removedMigration"
              + " would miss the rows in the old form; repair or delete the row, or deploy a"
              + " release whose migration handles it, and run `dengine service retry-timer`");
    }
    held.remove(decision.id());
    // One more attempt, which still runs alone if earlier ones have ended the process.
    int marks = Math.min(failed.marks(), 2 * (Probation.MAX_DEATHS - 1));
    timers.replace(
        decision.id(), decision.retries() ? failed.dueAt(clusterTime).withMarks(marks) : null);
    jobs.decided(failed.timer(), decision.retries(), timeOfDay, clusterTime);
    return new Outcome.Encoded(new byte[0]);
  }
}
