package dengine.testkit.conformance;

import java.util.ArrayList;
import java.util.List;

/// A conformance suite with one check per rule. Each check creates its data in a temporary
/// directory and deletes it afterwards, so checks can run repeatedly and in any order. All
/// randomness comes from fixed seeds, so failures are reproducible.
///
/// ```java
/// StateMachineConformance.of(new LedgerSubject()).run();
/// ```
public final class Conformance {

  private final List<Check> checks;
  private final List<LeftOut> leftOut;

  Conformance(List<Check> checks, List<LeftOut> leftOut) {
    this.checks = List.copyOf(checks);
    this.leftOut = List.copyOf(leftOut);
  }

  /// A rule and the code that checks it.
  ///
  /// @param rule the name of the rule, a sentence in camel case
  public record Check(String rule, Body body) {

    /// Checks that the implementation follows the rule.
    ///
    /// @throws AssertionError if the rule is violated; the message says how
    /// @throws Exception if the implementation under test throws it
    public void run() throws Exception {
      try {
        body.run();
      } catch (AssertionError e) {
        throw new AssertionError(rule + ": " + e.getMessage(), e);
      }
    }
  }

  /// The code of a check.
  @FunctionalInterface
  public interface Body {
    /// Runs the check, and throws if it fails.
    void run() throws Exception;
  }

  /// A skipped rule.
  ///
  /// @param because the capability that the implementation lacks
  public record LeftOut(String rule, String because) {}

  /// The checks, one per rule.
  public List<Check> checks() {
    return checks;
  }

  /// The rules that are skipped because this subject cannot be tested for them. Include them in a
  /// report, so that it does not overstate what was checked.
  public List<LeftOut> leftOut() {
    return leftOut;
  }

  /// Runs all checks.
  ///
  /// @throws AssertionError listing every violated rule, with each failure as a suppressed
  ///     exception
  public void run() {
    List<Throwable> failures = new ArrayList<>();
    List<String> broken = new ArrayList<>();
    for (Check check : checks) {
      try {
        check.run();
      } catch (Exception | AssertionError e) {
        failures.add(e);
        broken.add("  " + check.rule + ": " + e.getMessage());
      }
    }
    if (!failures.isEmpty()) {
      AssertionError all =
          new AssertionError(
              "%d of %d rules are broken:%n%s"
                  .formatted(failures.size(), checks.size(), String.join("\n", broken)));
      failures.forEach(all::addSuppressed);
      throw all;
    }
  }
}
