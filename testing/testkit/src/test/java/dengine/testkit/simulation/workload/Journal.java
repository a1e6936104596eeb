package dengine.testkit.simulation.workload;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.machine.Context;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// A transactional service whose rows form a chain, so that they show a serial order of its
/// commands and timers. Its handler is random, and so differs between runs and nodes.
record Journal(Table<Long, Step> steps) {

  /// @param delayMillis of a timer that the command sets; negative for none
  record Append(long id, long delayMillis, boolean fails) implements Command<Step> {}

  record Due(long id) {}

  record All() implements Query<List<Step>> {}

  /// @param id of the command, negated for its timer
  /// @param previous the salt of the step before
  /// @param ranAt the simulated time
  record Step(long position, long id, long previous, long salt, long ranAt) {}

  static Service<Journal, Step> service(RandomGenerator random, LongSupplier time) {
    return Service.transactional("journal", Journal.class, Step.class)
        .command(
            Append.class,
            (journal, append, context) -> {
              Step step = journal.add(append.id, random.nextLong(), time.getAsLong(), context);
              if (append.delayMillis >= 0) {
                Duration delay = Duration.ofMillis(append.delayMillis);
                context.schedule("timer-" + append.id, delay, new Due(append.id));
              }
              if (append.fails) {
                throw new CommandRejectedException("after its writes");
              }
              return step;
            })
        .query(All.class, (journal, query) -> journal.all())
        .timer(
            Due.class,
            (journal, due, context) ->
                journal.add(-due.id, random.nextLong(), time.getAsLong(), context));
  }

  private Step add(long id, long salt, long now, Context<Step> context) {
    long previous = steps.rows().reversed().first().map(row -> row.value().salt).orElse(0L);
    Step step = new Step(steps.size(), id, previous, salt, now);
    steps.put(step.position, step);
    context.publish(step);
    return step;
  }

  List<Step> all() {
    return steps.rows().stream().map(Row::value).toList();
  }
}
