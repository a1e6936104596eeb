package dengine.examples.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.testkit.simulation.ClusterSimulation;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Runs the simulation example in docs/testing.md.
@Tag("slow")
final class StockSimulationTest {
  private static final Logger ENGINE = Logger.getLogger("dengine");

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
  void stockStaysCorrectUnderEveryFault() {
    var report =
        ClusterSimulation.of(Stock::new, random -> new Stock.Change("tea", random.nextInt(-9, 10)))
            .reads(stock -> stock.count("tea"))
            .run(10);

    assertThat(report.elections()).isGreaterThan(10);
  }
}
