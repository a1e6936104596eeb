package dengine.client.connection;

/// Tells clusters apart. The id alone does not, because it may be derived from the settings, which
/// a cluster shares with the one that it has replaced.
///
/// @param id the cluster id; 0 before any server has responded
/// @param identity unique to the cluster; 0 if it has none yet, or if the server does not know it
public record ClusterKey(long id, long identity) {

  /// No server has responded yet.
  public static final ClusterKey NONE = new ClusterKey(0, 0);

  /// Whether a server is known to belong to another cluster than this one.
  public boolean contradicts(ClusterKey server) {
    return (id != 0 && id != server.id)
        || (identity != 0 && server.identity != 0 && identity != server.identity);
  }

  /// Whether a server cannot say yet whether it belongs to this cluster. It may be a member that
  /// has lost its disk, or a member of a new cluster that is about to form.
  boolean isUndecided(ClusterKey server) {
    return id == server.id && identity != 0 && server.identity == 0;
  }

  /// Adds what a server of this cluster has said.
  public ClusterKey completedBy(ClusterKey server) {
    return identity == 0 ? server : this;
  }

  @Override
  public String toString() {
    return Long.toHexString(id) + (identity == 0 ? "" : "/" + Long.toHexString(identity));
  }
}
