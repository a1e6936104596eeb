package dengine.embedded;

/// Whether calls that need the leader stay on this node or are forwarded.
enum Route {

  /// This one. If it does not lead, it refuses them and says who does.
  THIS_NODE,

  /// The leader: this node passes them on.
  VIA_LEADER
}
