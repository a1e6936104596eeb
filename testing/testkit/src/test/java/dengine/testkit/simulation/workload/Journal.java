package dengine.testkit.simulation.workload;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.api.service.Query;
import dengine.machine.Cell;
import dengine.machine.Row;
import dengine.machine.Service;
import dengine.machine.Table;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// A transactional service whose rows form a chain, so that they show a serial order of its
/// commands and timers. Its handler is random, and so differs between runs and nodes.
///
/// Release 2 adds a component to the totals, which release 1 must preserve.
final class Journal {

  private Journal() {}

  record Totals(long steps) {}

  record NewTotals(long steps, long byRelease2) {}

  record First(Table<Long, Step> steps, Cell<Totals> totals) {}

  record Second(Table<Long, Step> steps, Cell<NewTotals> totals) {}

  /// @param byRelease2 negative if release 1 has read it
  record Contents(List<Step> steps, long counted, long byRelease2) {}

  /// @param delayMillis of a timer that the command sets; negative for none
  record Append(long id, long delayMillis, boolean fails) implements Command<Step> {}

  record Due(long id) {}

  record All() implements Query<Contents> {}

  /// @param id of the command, negated for its timer
  /// @param previous the salt of the step before
  /// @param ranAt the simulated time
  record Step(long position, long id, long previous, long salt, long ranAt, int release) {}

  /// Adds a step, and returns it.
  @FunctionalInterface
  private interface Adder<S> {
    Step add(S state, long id);
  }

  static Service<First, Step> first(RandomGenerator random, LongSupplier time) {
    Adder<First> adder =
        (state, id) -> {
          state.totals.update(new Totals(0), old -> new Totals(old.steps + 1));
          return add(state.steps, id, random.nextLong(), time.getAsLong(), 1);
        };
    return service(First.class, adder, random)
        .query(
            All.class,
            (state, query) ->
                new Contents(
                    all(state.steps), state.totals.get().map(Totals::steps).orElse(0L), -1));
  }

  static Service<Second, Step> second(RandomGenerator random, LongSupplier time) {
    NewTotals none = new NewTotals(0, 0);
    Adder<Second> adder =
        (state, id) -> {
          state.totals.update(none, old -> new NewTotals(old.steps + 1, old.byRelease2 + 1));
          return add(state.steps, id, random.nextInt(1000), time.getAsLong(), 2);
        };
    return service(Second.class, adder, random)
        .query(
            All.class,
            (state, query) -> {
              NewTotals totals = state.totals.get().orElse(none);
              return new Contents(all(state.steps), totals.steps, totals.byRelease2);
            });
  }

  private static <S> Service<S, Step> service(
      Class<S> state, Adder<S> adder, RandomGenerator random) {
    return Service.transactional("journal", state, Step.class)
        .command(
            Append.class,
            (journal, append, context) -> {
              Step step = adder.add(journal, append.id);
              context.publish(step);
              if (append.delayMillis >= 0) {
                Duration delay = Duration.ofMillis(append.delayMillis);
                context.schedule("timer-" + append.id, delay, new Due(append.id));
              }
              if (append.fails) {
                throw new CommandRejectedException("after its writes");
              }
              return step;
            })
        .timer(
            Due.class,
            (journal, due, context) -> {
              context.publish(adder.add(journal, -due.id));
              if (random.nextInt(5) == 0) {
                throw new IllegalStateException("after its writes");
              }
            });
  }

  private static Step add(Table<Long, Step> steps, long id, long salt, long now, int release) {
    long previous = steps.rows().reversed().first().map(row -> row.value().salt).orElse(0L);
    Step step = new Step(steps.size(), id, previous, salt, now, release);
    steps.put(step.position, step);
    return step;
  }

  private static List<Step> all(Table<Long, Step> steps) {
    return steps.rows().stream().map(Row::value).toList();
  }
}
