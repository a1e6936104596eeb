package dengine.examples.testing;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.service.Command;
import dengine.api.service.CommandRejectedException;
import dengine.machine.Context;
import dengine.machine.Service;
import dengine.testkit.simulation.ClusterSimulation;
import java.time.Duration;
import java.util.TreeSet;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the examples in docs/testing.md that simulate a service and an upgrade.
@Tag("slow")
final class SeatsSimulationTest {
  private static final Logger ENGINE = Logger.getLogger("dengine");

  record Hold(int seat) implements Command<Void> {}

  record Clear() implements Command<Void> {}

  record Expire(int seat) {}

  static final class Seats {
    static final Service<Seats, Void> SERVICE =
        Service.of("seats", Seats::new)
            .action(Hold.class, Seats::hold)
            .timer(Expire.class, (seats, timer, context) -> seats.held.remove(timer.seat()));

    static final Service<Seats, Void> NEXT_RELEASE =
        SERVICE
            .action(Clear.class, (seats, clear, context) -> seats.held.clear())
            .version(2, Clear.class);

    final TreeSet<Integer> held = new TreeSet<>();

    void hold(Hold hold, Context<Void> context) {
      if (!held.add(hold.seat())) {
        throw new CommandRejectedException("seat " + hold.seat() + " is taken");
      }
      context.schedule("seat-" + hold.seat(), Duration.ofMinutes(10), new Expire(hold.seat()));
    }
  }

  /// Nodes that are killed all the time log a lot.
  @BeforeEach
  void disableLogging() {
    ENGINE.setLevel(Level.OFF);
  }

  @AfterEach
  void enableLogging() {
    ENGINE.setLevel(null);
  }

  @Test
  void seatsStayCorrectUnderEveryFault() {
    var report =
        ClusterSimulation.of(Seats.SERVICE, random -> new Hold(random.nextInt(20)))
            .reads(seats -> seats.held.size())
            .run(10);

    assertThat(report.events()).containsKeys("timer fired", "replayed in other JVMs");
  }

  @Test
  void nextReleaseCanBeRolledOut() {
    var next =
        ClusterSimulation.of(
            Seats.NEXT_RELEASE, random -> random.nextBoolean() ? new Clear() : new Hold(7));
    var report =
        ClusterSimulation.of(Seats.SERVICE, random -> new Hold(random.nextInt(20)))
            .upgradeTo(next)
            .run(10);

    assertThat(report.events()).containsKey("version raised");
  }
}
