package dengine.examples.bank;

import dengine.testkit.conformance.Conformance;
import dengine.testkit.conformance.ConformanceTest;
import dengine.testkit.conformance.StateMachineConformance;
import dengine.testkit.conformance.StateMachineSubject;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/// Runs the state machine conformance suite against the bank.
final class BankConformanceTest extends ConformanceTest {

  @Override
  protected Conformance conformance() {
    return StateMachineConformance.of(new BankSubject());
  }

  /// How the suite opens, drives and compares banks.
  private record BankSubject() implements StateMachineSubject<Bank> {

    @Override
    public Bank open(Path directory) {
      return new Bank(); // in-memory, so the directory is not used
    }

    @Override
    public byte[] command(RandomGenerator random) {
      return BankCommands.random(random);
    }

    @Override
    public Object digest(Bank bank) {
      return bank.accounts();
    }
  }
}
