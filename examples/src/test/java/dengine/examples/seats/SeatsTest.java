package dengine.examples.seats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.service.ServiceClient;
import dengine.examples.seats.Seats.Hold;
import dengine.testkit.cluster.Cluster;
import dengine.testkit.junit.DengineCluster;
import dengine.testkit.service.ServiceTester;
import dengine.testkit.simulation.ClusterSimulation;
import java.time.Duration;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the examples in the README and docs/testing.md that test a service with tables.
final class SeatsTest {

  private static final Logger ENGINE = Logger.getLogger("dengine");

  @AfterEach
  void enableLogging() {
    ENGINE.setLevel(null);
  }

  @Test
  void aHoldExpires() {
    var seats = ServiceTester.of(Seats.SERVICE);
    seats.submit(new Hold(12, "ada"));
    seats.advance(Duration.ofMinutes(10));
    seats.submit(new Hold(12, "bob")); // the first hold has expired

    Optional<String> holder = seats.read(state -> state.holders().get(12));
    assertThat(holder).hasValue("bob");
  }

  @Test
  @Tag("medium")
  @DengineCluster(services = Seats.class)
  void aHoldSurvivesItsLeader(ServiceClient<Void> seats, Cluster cluster) {
    seats.submit(new Hold(12, "ada"));
    cluster.crash(cluster.awaitLeader());
    assertThatThrownBy(() -> seats.submit(new Hold(12, "bob"))).hasMessage("seat 12 is taken");
  }

  @Test
  @Tag("slow")
  void seatsStayCorrectUnderEveryFault() {
    ENGINE.setLevel(Level.OFF);
    var report =
        ClusterSimulation.of(Seats.SERVICE, random -> new Hold(random.nextInt(20), "ada"))
            .reads(seats -> assertThat(seats.holders().size()).isLessThanOrEqualTo(20))
            .run(10);

    assertThat(report.events()).containsKey("timer fired");
  }
}
