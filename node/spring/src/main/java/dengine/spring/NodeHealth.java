package dengine.spring;

import dengine.api.DEngineException;
import dengine.api.Lifecycle;
import dengine.api.NodeState;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// The health of the node or the cluster, for either generation of Spring Boot.
///
/// @param serving whether a leader is known that serves, and an embedded node keeps up with it
/// @param details who leads, and what the node does
record NodeHealth(boolean serving, Map<String, Object> details) {

  static NodeHealth of(Lifecycle node) {
    Map<String, Object> details = new LinkedHashMap<>();
    NodeState now;
    try {
      now = node.state();
    } catch (DEngineException unreachable) {
      details.put("error", String.valueOf(unreachable.getMessage()));
      return new NodeHealth(false, details);
    }
    details.put("phase", now.phase().name());
    details.put("node", now.nodeId());
    now.role().ifPresent(role -> details.put("role", role.name()));
    now.leader()
        .ifPresent(
            leader -> {
              details.put("leader", leader.id());
              if (!leader.address().isEmpty()) {
                details.put("leaderAddress", leader.address());
              }
            });
    details.put("term", now.term());
    now.cause().ifPresent(cause -> details.put("error", cause));
    Optional<String> notReady = now.isServing() ? node.notReadyReason() : Optional.empty();
    notReady.ifPresent(reason -> details.put("notReady", reason));
    return new NodeHealth(now.isServing() && notReady.isEmpty(), details);
  }
}
