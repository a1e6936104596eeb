package dengine.server.config;

/// An initial member of the cluster.
///
/// @param id the node's id, at least 1
/// @param address the address for peers and clients
/// @param learner whether the node receives the log without having a vote
public record ClusterMember(int id, HostPort address, boolean learner) {

  /// Throws [IllegalArgumentException] if `id` is less than 1.
  public ClusterMember {
    if (id < 1) {
      throw new IllegalArgumentException("id = " + id + ", permitted: 1 or more");
    }
  }
}
