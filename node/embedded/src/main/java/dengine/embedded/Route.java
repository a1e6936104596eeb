package dengine.embedded;

/// Which node takes the calls that a leader has to decide.
enum Route {

  /// This one. If it does not lead, it refuses them and says who does.
  THIS_NODE,

  /// The leader: this node passes them on.
  VIA_LEADER
}
