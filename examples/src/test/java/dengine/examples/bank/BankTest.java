package dengine.examples.bank;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.embedded.EngineConfig;
import dengine.embedded.Replica;
import dengine.testkit.simulation.ClusterSimulation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the bank in a replica and in simulated clusters.
final class BankTest {

  private static final Logger ENGINE = Logger.getLogger("dengine");
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  @TempDir Path directory;

  @BeforeEach
  void disableLogging() {
    ENGINE.setLevel(Level.OFF);
  }

  @AfterEach
  void enableLogging() {
    ENGINE.setLevel(null);
  }

  @Test
  void bankStateSurvivesRestart() throws Exception {
    try (var replica = start(EngineConfig.of(directory).withDeadline(PATIENCE))) {
      Object deposited = replica.submit(new BankCommand.Deposit("ann", 100).encode());
      Object rejected = replica.submit(new BankCommand.Transfer("bob", "ann", 1).encode());

      assertThat(deposited).isEqualTo(new Outcome.Done(100));
      assertThat(rejected).isEqualTo(new Outcome.Rejected("bob has 0"));
      var unused = replica.admin().createSnapshot();
      Object moved = replica.submit(new BankCommand.Transfer("ann", "bob", 30).encode());
      assertThat(moved).isEqualTo(new Outcome.Done(30));
    }

    try (var replica = start(EngineConfig.of(directory).withDeadline(PATIENCE))) {
      assertThat(replica.read(Bank::accounts)).isEqualTo(Map.of("ann", 70L, "bob", 30L));
    }
  }

  private static Replica<Bank, byte[], Object> start(EngineConfig config) {
    return Replica.builder(config, "bank", new Bank()).start();
  }

  @Test
  @Tag("slow")
  void bankStaysCorrectUnderEveryFault() {
    var report =
        ClusterSimulation.of(Bank::new)
            .commands(BankCommands::random)
            .digest(bank -> bank.accounts().hashCode())
            .run(20);

    assertThat(report.elections()).isGreaterThan(20);
  }
}
