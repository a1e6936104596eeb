package dengine.testkit.linearizability;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestSeed;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LinearizabilityCheckerTest {

  /// Set `-Dseed=` to run one again.
  private static final long SEED = TestSeed.get();

  private final LinearizabilityChecker checker = new LinearizabilityChecker();

  @Test
  void itAgreesWithBruteForceOnTinyHistories() {
    agreesWithBruteForce(new RandomHistory(3, 7, 1, 2, 0.2, false), 6_000);
  }

  @Test
  @Tag("slow")
  void itAgreesWithBruteForceWhenManyOutcomesAreUnknown() {
    agreesWithBruteForce(new RandomHistory(4, 7, 1, 3, 0.6, false), 6_000);
  }

  @Test
  @Tag("slow")
  void itAgreesWithBruteForceWhenValuesAreUnique() {
    agreesWithBruteForce(new RandomHistory(3, 8, 1, 0, 0.3, false), 4_000);
  }

  @Test
  void itAgreesWithBruteForceOnTwoKeys() {
    agreesWithBruteForce(new RandomHistory(3, 8, 2, 2, 0.2, false), 4_000);
  }

  private void agreesWithBruteForce(RandomHistory shape, int rounds) {
    int validHistories = 0;
    int wrong = 0;
    for (int round = 0; round < rounds; round++) {
      RandomGenerator random = new Random(SEED + round);
      List<Operation> history = shape.make(random);
      for (int corruptions = round % 4; corruptions > 0; corruptions--) {
        history = shape.corrupted(history, random);
      }

      boolean expected = BruteForce.linearizable(history);
      Verdict verdict = checker.check(history);

      assertThat(verdict.valid())
          .as("seed %d round %d: %s on %s", SEED, round, verdict, history)
          .isEqualTo(expected);
      assertThat(verdict).isNotInstanceOf(Verdict.Undecided.class);
      validHistories += expected ? 1 : 0;
      wrong += expected ? 0 : 1;
    }
    assertThat(validHistories).as("valid histories, seed %d", SEED).isGreaterThan(rounds / 10);
    assertThat(wrong).as("wrong histories, seed %d", SEED).isGreaterThan(rounds / 50);
  }

  @Test
  void aReadOfSeveralKeysCountsAsAReadOfEach() {
    RandomHistory shape = new RandomHistory(3, 8, 2, 0, 0.1, true);
    for (int round = 0; round < 3_000; round++) {
      RandomGenerator random = new Random(SEED + round);
      List<Operation> history = shape.corrupted(shape.make(random), random);

      boolean expected = BruteForce.linearizable(history);
      Verdict verdict = checker.check(history);

      assertThat(verdict.valid() || !expected)
          .as("seed %d round %d: %s on %s", SEED, round, verdict, history)
          .isTrue();
    }
  }

  @Test
  @Tag("slow")
  void twoHundredThousandOperationsAreDecided() {
    RandomHistory shape = new RandomHistory(64, 200_000, 32, 0, 0.002, false);
    List<Operation> history = shape.make(new Random(SEED));

    Verdict verdict = checker.check(history);

    assertThat(verdict).as("seed %d", SEED).isInstanceOf(Verdict.Valid.class);
  }

  /// Reads that fit anywhere, and writes that no read saw, must not be tried in every order.
  @Test
  void aKeyThatManyClientsShareIsDecidedWithoutALongSearch() {
    RandomHistory shape = new RandomHistory(24, 1_000, 1, 0, 0, false);
    List<Operation> history = shape.make(new Random(SEED));

    Verdict verdict = new LinearizabilityChecker(Duration.ofMinutes(1), 1_000_000).check(history);

    assertThat(verdict).as("seed %d", SEED).isInstanceOf(Verdict.Valid.class);
  }

  @Test
  @Tag("slow")
  void oneWrongResponseAmongManyIsFoundAndExplained() {
    RandomHistory shape = new RandomHistory(16, 20_000, 8, 0, 0.005, false);
    List<Operation> history = shape.make(new Random(SEED));
    Operation lie = Lies.staleRead(history);

    Verdict verdict = checker.check(Lies.with(history, lie));

    assertThat(verdict).as("seed %d", SEED).isInstanceOf(Verdict.Violation.class);
    String explanation = ((Verdict.Violation) verdict).explanation();
    assertThat(explanation).contains("is not linearizable", "  ! ");
    assertThat(explanation.lines().count()).isLessThan(60);
  }

  @Test
  void aSearchThatRunsOutOfBudgetIsUndecidedAndNotValid() {
    RandomHistory shape = new RandomHistory(8, 2_000, 1, 0, 0.01, false);
    List<Operation> history = shape.make(new Random(SEED));

    Verdict verdict = new LinearizabilityChecker(Duration.ofMinutes(1), 100).check(history);

    assertThat(verdict).as("seed %d", SEED).isInstanceOf(Verdict.Undecided.class);
    assertThat(verdict.valid()).isFalse();
  }
}
