package dengine.raft;

/// Checks that are on in production, unlike `assert`. A violation propagates out of [Raft#on], and
/// the host then stops the node.
final class Invariant {

  private Invariant() {}

  /// Allocates nothing unless the check fails.
  ///
  /// @param violation a format string for the two numbers
  static void check(boolean holds, String violation, long first, long second) {
    if (!holds) {
      throw new IllegalStateException("invariant violated: " + violation.formatted(first, second));
    }
  }
}
