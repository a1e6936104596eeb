package dengine.examples.seats;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import java.time.Duration;

/// Holds each seat for one customer at a time, for ten minutes.
record Seats(Table<Integer, String> holders) {
  record Hold(int seat, String customer) implements Command<Void> {}

  record Expire(int seat) {}

  static final Service<Seats, Void> SERVICE =
      Service.transactional("seats", Seats.class)
          .action(Hold.class, Seats::hold)
          .timer(Expire.class, (seats, timer, context) -> seats.holders.remove(timer.seat()));

  void hold(Hold hold, Context<Void> context) {
    if (holders.contains(hold.seat())) {
      throw new CommandRejectedException("seat " + hold.seat() + " is taken");
    }
    holders.put(hold.seat(), hold.customer());
    context.schedule("seat-" + hold.seat(), Duration.ofMinutes(10), new Expire(hold.seat()));
  }
}
