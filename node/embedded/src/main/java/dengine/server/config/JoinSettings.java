package dengine.server.config;

import java.time.Duration;
import java.util.List;

/// How a server joins an existing cluster.
///
/// @param seeds addresses of one or more members; one that answers is enough
/// @param readOnly whether the node stays a learner and never gets a vote
/// @param replaces the id of a member that leaves when this node gets its vote; 0 for none
/// @param timeout longest time until a member must have accepted the node
public record JoinSettings(List<HostPort> seeds, boolean readOnly, int replaces, Duration timeout) {
  public JoinSettings {
    seeds = List.copyOf(seeds);
  }
}
