package dengine.testkit.conformance;

import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/// A base class that runs a conformance suite as JUnit tests, one per rule. It is the only type in
/// this package that needs JUnit.
///
/// ```java
/// final class LedgerConformanceTest extends ConformanceTest {
///   @Override
///   protected Conformance conformance() {
///     return StateMachineConformance.of(new LedgerSubject());
///   }
/// }
/// ```
public abstract class ConformanceTest {

  /// For subclasses.
  protected ConformanceTest() {}

  /// Returns the suite to run.
  protected abstract Conformance conformance();

  /// One test per rule.
  @TestFactory
  protected final Stream<DynamicTest> keepsTheRules() {
    return conformance().checks().stream()
        .map(check -> DynamicTest.dynamicTest(check.rule(), check::run));
  }
}
