package dengine.examples.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.examples.tables.Bank.Deposit;
import dengine.examples.tables.Bank.Transfer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the example of `docs/tables.md`.
final class BankTest {

  @Test
  void aRejectedTransferChangesNothing(@TempDir Path directory) {
    EngineConfig config = EngineConfig.of(directory).withDeadline(Duration.ofSeconds(30));
    try (var engine = EmbeddedEngine.builder(config).service(Bank.SERVICE).start()) {
      var bank = engine.service(Bank.SERVICE);
      bank.submit(new Deposit("ada", 10));
      bank.submit(new Transfer("ada", "bob", 4));

      assertThatThrownBy(() -> bank.submit(new Transfer("ada", "bob", 7)))
          .hasMessage("insufficient funds");
      long balance = bank.read(state -> state.balances().get("bob").orElseThrow());
      assertThat(balance).isEqualTo(4);
    }
  }
}
