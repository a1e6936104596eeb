package dengine.testkit.simulation.workload;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.machine.Cell;
import dengine.machine.Context;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Two services that depend on each other: a job queue like that of the manual, and its billing.
///
/// A job is added, taken and finished. Consumers then have it charged, marked as paid, and closed.
/// Each of these steps but the last publishes an event, so either feed needs the other to drain.
final class Workshop {

  private Workshop() {}

  /// The clock of the simulation on this thread, which a record's constructor reads.
  static final ThreadLocal<LongSupplier> CLOCK = new ThreadLocal<>();

  private static final Duration VISIBILITY = Duration.ofSeconds(2);

  /// @param seen the last event of the other service that has had its effect here
  record Totals(long added, long paid, long closed, long seen) {
    static final Totals NONE = new Totals(0, 0, 0, 0);
  }

  record Jobs(Table<Long, String> ready, Table<Long, String> taken, Cell<Totals> totals) {}

  record Billing(Table<Long, Boolean> invoices, Cell<Totals> totals) {}

  enum Stage {
    ADDED,
    FINISHED,
    CHARGED,
    PAID
  }

  record Change(Stage stage, long job) {}

  record Add(long job, String text) implements Command<Void> {}

  /// The ways in which applications take a job.
  enum Style {
    /// Moves its row, and sets a timeout.
    MOVE,
    /// Only adds a row, like a producer.
    CLAIM,
    /// Adds a copy, which is as large as what the producer has added.
    COPY,
    /// Only sets a timer.
    TIMER
  }

  record Take(Style style) implements Command<Optional<Long>> {}

  record Finish(long job, Style style) implements Command<Void> {}

  record Charge(long event, long job) implements Command<Void> {}

  record MarkPaid(long event, long job) implements Command<Void> {}

  record Close(long event, long job) implements Command<Void> {}

  /// Changes nothing.
  record Ping() implements Command<Void> {}

  /// Is always declined, with a message of this length.
  record Decline(int chars) implements Command<Void> {}

  /// Differs each time that it is decoded. Its result is random.
  record Stamp(long decodedAt) implements Command<Long> {
    Stamp {
      decodedAt = CLOCK.get().getAsLong();
    }
  }

  record StartSweeps(int count) implements Command<Void> {}

  record Count() implements Query<Totals> {}

  record Timeout(long job) {}

  record Reminder() {}

  /// A slow timer that is due again as soon as it has run.
  record Sweep(int id) {}

  /// @param sweep spends the time of a slow handler
  static Service<Jobs, Change> jobs(RandomGenerator random, Runnable sweep) {
    return Service.transactional("jobs", Jobs.class, Change.class)
        .action(Add.class, Workshop::add)
        .command(Take.class, Workshop::take)
        .action(Finish.class, Workshop::finish)
        .action(MarkPaid.class, Workshop::markPaid)
        .action(Ping.class, (jobs, ping, context) -> {})
        .command(Stamp.class, (jobs, stamp, context) -> random.nextLong())
        .action(
            Decline.class,
            (jobs, decline, context) -> {
              throw new CommandRejectedException("x".repeat(decline.chars));
            })
        .action(
            StartSweeps.class,
            (jobs, start, context) ->
                IntStream.range(0, start.count).forEach(id -> schedule(new Sweep(id), context)))
        .timer(
            Sweep.class,
            (jobs, due, context) -> {
              sweep.run();
              schedule(due, context);
            })
        .timer(Reminder.class, (jobs, due, context) -> {})
        .timer(Timeout.class, (jobs, due, context) -> move(due.job, jobs.taken, jobs.ready))
        .query(Count.class, (jobs, count) -> jobs.totals.get().orElse(Totals.NONE));
  }

  static Service<Billing, Change> billing() {
    return Service.transactional("billing", Billing.class, Change.class)
        .action(Charge.class, Workshop::charge)
        .action(Close.class, Workshop::close)
        .query(Count.class, (billing, count) -> billing.totals.get().orElse(Totals.NONE));
  }

  private static void schedule(Sweep sweep, Context<Change> context) {
    context.schedule("sweep-" + sweep.id, Duration.ofMillis(1), sweep);
  }

  private static void add(Jobs jobs, Add add, Context<Change> context) {
    jobs.ready.put(add.job, add.text);
    jobs.totals.update(Totals.NONE, it -> new Totals(it.added + 1, it.paid, 0, it.seen));
    context.publish(new Change(Stage.ADDED, add.job));
  }

  private static Optional<Long> take(Jobs jobs, Take take, Context<Change> context) {
    Optional<Long> first = jobs.ready.rows().first().map(Row::key);
    first.ifPresent(
        job -> {
          switch (take.style) {
            case MOVE -> {
              move(job, jobs.ready, jobs.taken);
              context.schedule("job-" + job, VISIBILITY, new Timeout(job));
            }
            case CLAIM -> jobs.taken.put(job, "worker");
            case COPY -> jobs.taken.put(job, jobs.ready.get(job).orElseThrow());
            case TIMER -> context.schedule("job-" + job, VISIBILITY, new Reminder());
          }
        });
    return first;
  }

  private static void move(long job, Table<Long, String> from, Table<Long, String> to) {
    to.put(job, from.get(job).orElseThrow());
    from.remove(job);
  }

  private static void finish(Jobs jobs, Finish finish, Context<Change> context) {
    if (!(finish.style == Style.MOVE ? jobs.taken : jobs.ready).remove(finish.job)) {
      throw new CommandRejectedException("the job has timed out, or is finished");
    }
    jobs.taken.remove(finish.job);
    context.cancel("job-" + finish.job);
    context.publish(new Change(Stage.FINISHED, finish.job));
  }

  private static void charge(Billing billing, Charge charge, Context<Change> context) {
    Totals old = billing.totals.get().orElse(Totals.NONE);
    if (charge.event > old.seen) {
      billing.totals.set(new Totals(0, 0, old.closed, charge.event));
      billing.invoices.put(charge.job, true);
      context.publish(new Change(Stage.CHARGED, charge.job));
    }
  }

  private static void markPaid(Jobs jobs, MarkPaid paid, Context<Change> context) {
    Totals old = jobs.totals.get().orElseThrow();
    if (paid.event > old.seen) {
      jobs.totals.set(new Totals(old.added, old.paid + 1, 0, paid.event));
      context.publish(new Change(Stage.PAID, paid.job));
    }
  }

  private static void close(Billing billing, Close close, Context<Change> context) {
    Totals old = billing.totals.get().orElseThrow();
    if (close.event > old.seen) {
      billing.totals.set(new Totals(0, 0, old.closed + 1, close.event));
      billing.invoices.remove(close.job);
    }
  }
}
