package dengine.spring;

import dengine.api.Leader;
import dengine.api.NodeState;
import java.util.Optional;

/// An application event that is published when the leader changes, this node's role changes, or the
/// node starts or stops serving. The first event is published once the application has started.
///
/// ```java
/// @EventListener
/// void on(NodeStateChanged event) {
///   if (event.hasBecomeLeader()) { resume(); }
///   if (event.hasLostLeadership()) { pause(); }
/// }
/// ```
///
/// With a remote client, the event describes the server that the client follows, and every instance
/// of the application may see it become the leader. Use [LeaderOnly] to choose one instance.
///
/// Listeners run one after another on a dedicated thread, and may block. A slow one may miss
/// intermediate states, but never the last. No events are published once the application shuts
/// down.
///
/// @param before the state that the previous event reported; empty in the first one
/// @param now the current state
public record NodeStateChanged(Optional<NodeState> before, NodeState now) {

  /// Whether the node has just become the leader.
  public boolean hasBecomeLeader() {
    return now.isLeader() && !before.map(NodeState::isLeader).orElse(false);
  }

  /// Whether the node has just lost leadership.
  public boolean hasLostLeadership() {
    return !now.isLeader() && before.map(NodeState::isLeader).orElse(false);
  }

  /// Whether two states differ in a way that this event reports. Their numbers always differ.
  static boolean differ(NodeState before, NodeState now) {
    return before.phase() != now.phase()
        || before.nodeId() != now.nodeId()
        || !before.role().equals(now.role())
        || !before.leader().map(Leader::id).equals(now.leader().map(Leader::id))
        || (before.isServing() && before.term() != now.term());
  }
}
