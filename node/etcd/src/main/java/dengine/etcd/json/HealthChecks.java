package dengine.etcd.json;

import dengine.embedded.EmbeddedEngine;
import dengine.engine.Node;
import dengine.engine.ReplicaStatus;
import dengine.engine.ReplicaStatus.State;
import java.util.Locale;
import java.util.Optional;

/// etcd's health endpoints, `/health`, `/readyz` and `/livez`, for one node. Thread-safe.
public record HealthChecks(EmbeddedEngine engine) {

  /// Why the node fails this check, in capitals like etcd's reasons; empty if it passes.
  ///
  /// @param serializable the query parameter that leaves out all checks of the node's cluster
  Optional<String> failure(String path, boolean serializable) {
    if (path.equals("/livez")) {
      return Optional.empty(); // a restart does not help a node that is behind or has no majority
    }
    if (path.equals("/readyz") && engine.admin().isDraining()) {
      return Optional.of("DRAINING");
    }
    if (serializable && path.equals("/health")) {
      return Optional.empty(); // the liveness probe from before etcd had /livez
    }
    Node node = engine.node();
    if (isRepairing(node.replicas(), node.id())) {
      return Optional.of("ALARM CORRUPT");
    }
    if (node.role().leader() == 0) {
      return Optional.of("RAFT NO LEADER");
    }
    if (node.condition().isEnding()) {
      return Optional.of("STOPPING");
    }
    return node.notReadyReason().map(reason -> reason.toUpperCase(Locale.ROOT));
  }

  /// etcd fails every member's check for any member's alarm. Here only a node that has stopped
  /// serving fails, so that load balancers keep using the others. A disputed node still serves, and
  /// so does a diverged one until a majority is healthy enough to repair it.
  static boolean isRepairing(ReplicaStatus replicas, int id) {
    return replicas.member(id).filter(self -> self.state() == State.REPAIRING).isPresent();
  }
}
