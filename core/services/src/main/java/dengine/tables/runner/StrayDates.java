package dengine.tables.runner;

import dengine.machine.definition.Job;
import dengine.tables.call.Timer;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Holds a daily job back while its next date is far from the clock. Either the clock is wrong or
/// was, or the job has been absent for long, and only an operator knows whether those dates should
/// run. Owned by the runner.
final class StrayDates {

  /// So many dates may be missed, or lie between the clock and the next run.
  private static final int MAX_DATES = 7;

  private final String service;
  private final Map<String, ? extends Job<?, ?>> declared;
  private final PendingRows rows;

  StrayDates(String service, Map<String, ? extends Job<?, ?>> declared, PendingRows rows) {
    this.service = service;
    this.declared = declared;
    this.rows = rows;
  }

  /// The schedule of the job that a timer runs; null for any other timer.
  private Job.@Nullable Daily scheduleOf(Timer timer) {
    Job<?, ?> job = declared.get(timer.id());
    return job == null ? null : job.daily();
  }

  /// Whether a run that has been put off is for a date that is not due, or no longer.
  boolean isEarly(Timer timer, long timeOfDay) {
    Job.Daily daily = scheduleOf(timer);
    return daily != null
        && !timer.byWallClock()
        && daily.lastDueAt(timeOfDay).isBefore(JobTimers.dateOf(timer));
  }

  /// Why a timer waits for an operator; null if it does not.
  @Nullable String obstacleTo(Timer timer, long timeOfDay) {
    Job.Daily daily = scheduleOf(timer);
    if (daily == null || !daily.followsTheCalendar()) {
      return null;
    }
    LocalDate next = JobTimers.dateOf(timer);
    LocalDate today = daily.lastDueAt(timeOfDay);
    long missed = ChronoUnit.DAYS.between(next, today) + 1;
    if (Math.abs(missed) <= MAX_DATES || !next.isAfter(approvedUntil(timer.id(), missed < 0))) {
      return null;
    }
    String problem =
        missed > 0
            ? "has missed the %d dates from %s to %s".formatted(missed, next, today)
            : "is ahead of the clock, and counts the %d dates from %s to %s as done"
                .formatted(-missed, today.plusDays(1), next.minusDays(1));
    return ("the job %1$s %2$s. If the clocks are wrong, correct them. Otherwise, run those dates"
            + " with `dengine service retry-timer %3$s %4$s`, or skip them with `cancel-timer`")
        .formatted(
            Objects.requireNonNull(declared.get(timer.id())).name(), problem, service, timer.id());
  }

  /// Records an operator's decision about a run that has an obstacle, and returns the last date
  /// that needs no run now.
  LocalDate decide(Timer timer, boolean runs, long timeOfDay) {
    LocalDate done = JobTimers.dateOf(timer).minusDays(1);
    LocalDate today = Objects.requireNonNull(scheduleOf(timer)).lastDueAt(timeOfDay);
    boolean isAhead = done.isAfter(today);
    rows.delete(keyOf(timer.id(), !isAhead));
    if (runs == isAhead) {
      rows.delete(keyOf(timer.id(), isAhead));
      return today;
    }
    LocalDate approved = isAhead ? done.plusDays(1) : today;
    rows.put(keyOf(timer.id(), isAhead), new JobProgress(approved, null).encode());
    return done;
  }

  private LocalDate approvedUntil(String jobId, boolean isAhead) {
    byte[] row = rows.layer.get(keyOf(jobId, isAhead));
    return row == null ? LocalDate.MIN : JobProgress.decode(row).date();
  }

  /// Running missed dates and waiting for a distant one are separate decisions, because the clock
  /// may jump after either.
  private static byte[] keyOf(String jobId, boolean isAhead) {
    return JobProgress.key((isAhead ? "awaited:" : "approved:") + jobId);
  }
}
