package dengine.embedded;

import java.time.Duration;
import java.util.List;

/// How a node joins an existing cluster.
///
/// @param seeds `host:port` of one or more members, in any order
/// @param readOnly whether the node stays a learner permanently
/// @param replaces the member that is removed in the step that makes this node a voter; 0 for none
/// @param timeout how long the node waits to be added before startup fails. It is ignored once the
///     node has data from the cluster
public record Join(List<String> seeds, boolean readOnly, int replaces, Duration timeout) {

  /// The timeout of [#through].
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  /// Throws [IllegalArgumentException] if there is no seed, `replaces` is negative or combined with
  /// `readOnly`, or the timeout is not positive.
  public Join {
    seeds = List.copyOf(seeds);
    if (seeds.isEmpty()) {
      throw new IllegalArgumentException("seeds = none, permitted: at least one host:port");
    }
    if (replaces < 0 || (readOnly && replaces != 0)) {
      throw new IllegalArgumentException(
          "replaces = " + replaces + ", permitted: a node's id; 0 for none, or if readOnly");
    }
    if (timeout.isNegative() || timeout.isZero()) {
      throw new IllegalArgumentException("timeout = " + timeout + ", permitted: > 0");
    }
  }

  /// Joins as a node that becomes a voter once it has caught up.
  public static Join through(String... seeds) {
    return new Join(List.of(seeds), false, 0, DEFAULT_TIMEOUT);
  }
}
