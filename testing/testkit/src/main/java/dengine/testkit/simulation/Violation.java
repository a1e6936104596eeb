package dengine.testkit.simulation;

import org.jspecify.annotations.Nullable;

/// Thrown when a simulated run violates an invariant.
public final class Violation extends AssertionError {

  private static final long serialVersionUID = 1L;

  /// Creates a violation with a description of what went wrong.
  public Violation(String what) {
    super(what);
  }

  /// Creates a violation with a description, and its cause if there is one.
  public Violation(String what, @Nullable Throwable cause) {
    super(what, cause);
  }
}
