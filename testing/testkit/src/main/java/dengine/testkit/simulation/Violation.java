package dengine.testkit.simulation;

import org.jspecify.annotations.Nullable;

/// Thrown when a simulated run violates an invariant.
public final class Violation extends AssertionError {

  private static final long serialVersionUID = 1L;

  public Violation(String what) {
    super(what);
  }

  public Violation(String what, @Nullable Throwable cause) {
    super(what, cause);
  }
}
