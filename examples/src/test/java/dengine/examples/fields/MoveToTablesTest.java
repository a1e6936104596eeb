package dengine.examples.fields;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.service.Command;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.embedded.ServiceReplica;
import dengine.examples.fields.Seats.Expire;
import dengine.examples.fields.Seats.Hold;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.machine.Table;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the example in docs/plain-fields.md that moves a service with plain fields into tables.
final class MoveToTablesTest {

  record Import(List<Integer> seats) implements Command<Long> {}

  record NewSeats(Table<Integer, Boolean> held) {

    static final Service<NewSeats, Void> SERVICE =
        Service.transactional("seats", NewSeats.class)
            .command(Import.class, NewSeats::importSeats)
            .timer(Expire.class, (seats, timer, context) -> seats.held.remove(timer.seat()));

    long importSeats(Import page, Context<Void> context) {
      for (int seat : page.seats()) {
        held.put(seat, true);
        context.schedule("seat-" + seat, Duration.ofMinutes(10), new Expire(seat));
      }
      return held.size();
    }
  }

  @Test
  void theStateIsCopiedInPages(@TempDir Path directory) {
    try (var old = ServiceReplica.start(config(directory.resolve("old")), Seats.SERVICE);
        var engine =
            EmbeddedEngine.builder(config(directory.resolve("new")))
                .service(NewSeats.SERVICE)
                .start()) {
      IntStream.range(0, 1200)
          .mapToObj(seat -> old.submitAsync(new Hold(seat)))
          .toList()
          .forEach(CompletableFuture::join);

      List<Integer> all = old.read(seats -> List.copyOf(seats.held));
      for (int from = 0; from < all.size(); from += 1000) {
        var page = new Import(all.subList(from, Math.min(from + 1000, all.size())));
        engine.service(NewSeats.SERVICE).submit(page);
      }

      assertThat(engine.service(NewSeats.SERVICE).submit(new Import(List.of()))).isEqualTo(1200);
    }
  }

  @Test
  void theDataOfTheOldServiceIsNotMistakenForEmptyTables(@TempDir Path directory) {
    try (var old = ServiceReplica.start(config(directory), Seats.SERVICE)) {
      old.submit(new Hold(1));
    }

    assertThatThrownBy(EmbeddedEngine.builder(config(directory)).service(NewSeats.SERVICE)::start)
        .hasMessageContaining("Nothing was changed");
    try (var old = ServiceReplica.start(config(directory), Seats.SERVICE)) {
      assertThat(old.<Integer>read(seats -> seats.held.size())).isOne();
    }
  }

  private static EngineConfig config(Path directory) {
    return EngineConfig.of(directory).withDeadline(Duration.ofSeconds(30));
  }
}
