package dengine.server.config;

import java.time.Duration;
import java.util.List;

/// How a server joins an existing cluster.
///
/// @param seeds addresses of one or more members; only one has to respond
/// @param readOnly whether the node stays a learner and never becomes a voter
/// @param replaces the id of the member to remove when this node becomes a voter; 0 for none
/// @param timeout how long the node waits to be accepted before startup fails
public record JoinSettings(List<HostPort> seeds, boolean readOnly, int replaces, Duration timeout) {
  /// Makes an unmodifiable copy of `seeds`.
  public JoinSettings {
    seeds = List.copyOf(seeds);
  }
}
