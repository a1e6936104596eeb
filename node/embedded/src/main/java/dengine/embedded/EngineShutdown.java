package dengine.embedded;

import dengine.api.scope.RecipeScope;
import dengine.engine.Node;
import dengine.grpc.service.MemberServices;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/// Closes an engine, and reports one that the application leaked. A leaked engine keeps running,
/// because other members may depend on the node.
///
/// Separate from the engine, because the engine's threads refer to this object. If they referred to
/// the engine itself, it would never be garbage collected and the leak never noticed.
final class EngineShutdown {

  private final Node node;
  private final LossReport loss;
  private final RecipeScope recipes = new RecipeScope(this::isNodeThread);
  private final Queue<AutoCloseable> ports = new ConcurrentLinkedQueue<>();

  /// Services for joining nodes and operators; null if this node opens no port, or the transport
  /// was given by the application, which then serves on it.
  private volatile @Nullable MemberServices services;

  /// Called on the thread that starts the engine: a report names that place.
  EngineShutdown(Node node) {
    this.node = node;
    this.loss =
        LossReport.of(
            "engine",
            node.id(),
            EngineShutdown.class,
            NodeSetup.class,
            EmbeddedEngine.class,
            Replica.class);
    node.beforeTermination(loss::ended);
  }

  private boolean isNodeThread() {
    try {
      node.checkMayBlock();
      return false;
    } catch (IllegalStateException mustNotBlock) {
      return true;
    }
  }

  /// The recipes of the engine's own client.
  RecipeScope recipes() {
    return recipes;
  }

  /// A scope for another client's recipes, which is closed with the engine at the latest.
  RecipeScope newClientScope() {
    return recipes.newChild(this::isNodeThread);
  }

  /// Closes these services before the node.
  void serve(MemberServices opened) {
    services = opened;
  }

  /// Closes this port before the node.
  void closeFirst(AutoCloseable port) {
    ports.add(port);
  }

  /// Reports the engine if it is garbage collected before it is closed.
  void watch(EmbeddedNode engine) {
    loss.watch(engine);
  }

  void close() {
    loss.ended();
    recipes.close();
    node.announceStop();
    for (AutoCloseable port = ports.poll(); port != null; port = ports.poll()) {
      try {
        port.close();
      } catch (Exception failure) {
        System.getLogger(EngineShutdown.class.getName())
            .log(System.Logger.Level.WARNING, "event=port-not-closed", failure);
      }
    }
    MemberServices current = services;
    if (current != null) {
      current.close();
    }
    node.close();
  }
}
