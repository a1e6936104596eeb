package dengine.released.application;

import dengine.api.service.Command;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.released.support.Waiting;
import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.function.BooleanSupplier;

/// A service with jobs and an unordered consumer. It is in the archives since 0.8.0.
///
/// The names of its tables, components and jobs are in the stored data.
///
/// @param diary what has run, under its id
record Laundry(Table<Long, String> diary) {

  record Wash(String item) implements Command<Long> {}

  /// Its result has the given length.
  record Print(int length) implements Command<String> {}

  record Washed(String item) {}

  /// Continues the daily job.
  record Descale(LocalDate date) {}

  static final LocalDate DESCALING_DAY = LocalDate.of(2026, 3, 4);

  /// The timer that continues the run of [#DESCALING_DAY] fails while the machine is jammed.
  static Service<Laundry, Washed> service(BooleanSupplier isJammed) {
    return branch("laundry")
        .command(Print.class, (_, print, _) -> "x".repeat(print.length))
        .once("open", (laundry, context) -> laundry.note("opened", context))
        .daily("clean", LocalTime.of(2, 0), ZoneOffset.UTC, Laundry::clean)
        .timer(
            Descale.class,
            (laundry, descale, context) -> {
              if (isJammed.getAsBoolean()) {
                throw new IllegalStateException("an injected failure");
              }
              laundry.note("descaled on " + descale.date, context);
            });
  }

  /// A service without jobs.
  static Service<Laundry, Washed> branch(String name) {
    return Service.transactional(name, Laundry.class, Washed.class)
        .command(Wash.class, Laundry::wash)
        .timeLimit(Waiting.TIMEOUT);
  }

  private long wash(Wash wash, Context<Washed> context) {
    note("washed " + wash.item, context);
    context.publish(new Washed(wash.item));
    return context.index();
  }

  private void clean(LocalDate date, Context<Washed> context) {
    note("cleaned on " + date, context);
    if (date.equals(DESCALING_DAY)) {
      context.schedule("descale", Duration.ZERO, new Descale(date));
    }
  }

  private void note(String line, Context<Washed> context) {
    diary.insert(context.index(), line);
  }
}
