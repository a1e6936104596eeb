package dengine.embedded;

import dengine.api.Admin;
import dengine.api.ClusterUnavailableException;
import dengine.api.Leader;
import dengine.api.Lifecycle;
import dengine.engine.Condition;
import dengine.engine.Node;
import dengine.engine.NodeStatus;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.service.MemberServices;
import dengine.kv.access.CallerAware;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// A node inside an application, apart from its data: what an [EmbeddedEngine] and a [Replica] have
/// in common. Safe for any number of threads.
///
/// A node without an address opens no port; any other listens on its address. The node stops when
/// its disk fails, see [#terminated]. It never exits the process, nor keeps the process from
/// ending. The log reports a node that was garbage collected without [#close].
public abstract class EmbeddedNode implements AutoCloseable {
  private final NodeHost host;
  private final Node node;
  private final ClusterView cluster;

  EmbeddedNode(NodeHost host) {
    this.host = host;
    this.node = host.node();
    this.cluster = host.cluster();
  }

  NodeHost host() {
    return host;
  }

  /// Serves joining nodes and operators on the node's own port. The services must not refer to this
  /// object, or its loss would never be noticed.
  MemberServices serveMembers(GrpcTransport port) {
    var member =
        new MemberServices.Member(admin(), lifecycle(), node::status, node::replicas, users());
    return MemberServices.on(port, member, ServiceOptions.DEFAULT);
  }

  /// The users who may call the port; null for a state machine that has none.
  @Nullable CallerAware users() {
    return null;
  }

  /// The calls that have failed on this node so far.
  abstract FailedCalls failedCalls();

  /// Administration: members, leadership, snapshots. With the configured deadline.
  public abstract Admin admin();

  /// The states of this node: when it serves, which node leads, when it stops.
  public Lifecycle lifecycle() {
    return new EmbeddedLifecycle(node, cluster);
  }

  /// Waits until the cluster serves: a leader is known, and if it is this node, it has applied
  /// everything its predecessors committed.
  ///
  /// @throws ClusterUnavailableException if that takes longer
  public Leader waitReady(Duration timeout) {
    Condition ready = new NodeErrors(cluster).call(() -> node.waitReady(timeout));
    return new Leader(ready.leader(), cluster.address(ready.leader()), ready.term());
  }

  /// The present leader, if known and serving. A follower knows that only after it has applied an
  /// entry of the leader's term, which can be later than [#waitReady] returns.
  public Optional<Leader> leader() {
    return cluster.leader();
  }

  /// Whether this node leads and has applied everything that was committed before its term.
  public boolean isLeader() {
    return node.isLeading();
  }

  /// This node's id.
  public int nodeId() {
    return node.id();
  }

  /// The configuration of this engine.
  public EngineConfig config() {
    return host.config();
  }

  /// The node's present status, for operators.
  public NodeStatus status() {
    return node.status();
  }

  /// The Raft node of this engine.
  public Node node() {
    return node;
  }

  /// Transfers leadership to another voter; see [Admin#transferLeadership(int)].
  ///
  /// @param to the voter's id, or 0 for the most caught-up one
  public void transferLeadership(int to) {
    admin().transferLeadership(to);
  }

  /// Completes when the engine has stopped: normally after [#close], exceptionally with the cause
  /// if an error stopped it.
  public CompletableFuture<Void> terminated() {
    return node.terminated();
  }

  /// Stops gracefully: calls in flight finish, leadership is transferred, the log is synced, files
  /// and ports are released. Waits until that is done, even if the thread is interrupted; a second
  /// call only waits. In a callback of the engine it cannot wait, and returns at once: see
  /// [#terminated].
  ///
  /// Throws no exception. A step of the shutdown that fails is logged, and the others are still
  /// done. An earlier error that stopped the engine is in [#terminated].
  @Override
  public void close() {
    host.shutdown().close();
  }
}
