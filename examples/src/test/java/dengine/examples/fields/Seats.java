package dengine.examples.fields;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.machine.Context;
import dengine.machine.Service;
import java.time.Duration;
import java.util.TreeSet;

/// Holds each seat for one caller at a time, for ten minutes.
final class Seats {
  record Hold(int seat) implements Command<Void> {}

  record Expire(int seat) {}

  static final Service<Seats, Void> SERVICE =
      Service.of("seats", Seats::new)
          .action(Hold.class, Seats::hold)
          .timer(Expire.class, (seats, timer, context) -> seats.held.remove(timer.seat()));

  final TreeSet<Integer> held = new TreeSet<>();

  void hold(Hold hold, Context<Void> context) {
    if (!held.add(hold.seat())) {
      throw new CommandRejectedException("seat " + hold.seat() + " is taken");
    }
    context.schedule("seat-" + hold.seat(), Duration.ofMinutes(10), new Expire(hold.seat()));
  }
}
