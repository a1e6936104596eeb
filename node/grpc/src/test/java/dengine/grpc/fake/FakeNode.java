package dengine.grpc.fake;

import dengine.api.Admin;
import dengine.engine.Configuration;
import dengine.engine.NodeStatus;
import dengine.engine.ReplicaStatus;
import dengine.engine.spi.Capacity;
import dengine.fixtures.fake.FakeAdmin;
import dengine.fixtures.fake.FakeLifecycle;
import dengine.fixtures.fake.FakeStore;
import dengine.grpc.admin.ReadIndexSource;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import dengine.grpc.service.MemberServices;
import dengine.raft.ClusterVersion;
import dengine.raft.Membership;
import dengine.raft.Position;
import dengine.raft.Raft;
import dengine.raft.RoleChange;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;

/// The services of one node on a free port, on top of fakes, and a channel to them.
public final class FakeNode implements AutoCloseable {

  public final FakeStore store = new FakeStore();
  public final FakeAdmin admin = new FakeAdmin();
  public final FakeLifecycle lifecycle;

  /// The configuration that the node reports.
  public volatile Configuration known = new Configuration(0, Membership.of(1, 2, 3), true);

  public volatile boolean removed;
  public volatile long clusterIdentity;
  public volatile ReplicaStatus replicas = replicas(ClusterVersion.OLDEST);
  public final GrpcTransport transport;
  public final ClientServices services;
  public final ManagedChannel channel;

  public FakeNode(ServiceOptions options) {
    this(1, options);
  }

  public FakeNode(int nodeId, ServiceOptions options) {
    this(7, nodeId, options);
  }

  public FakeNode(long clusterId, int nodeId, ServiceOptions options) {
    this("127.0.0.1:0", clusterId, nodeId, options);
  }

  public FakeNode(String address, long clusterId, int nodeId, ServiceOptions options) {
    try {
      transport = GrpcTransport.listen(TransportOptions.of(address, clusterId, nodeId));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    lifecycle = new FakeLifecycle(nodeId);
    services =
        ClientServices.on(
            transport,
            new FakeService(store),
            List.of(),
            new MemberServices.Member(
                withReadIndex(admin),
                lifecycle,
                () -> status(clusterId, known, removed),
                () -> replicas,
                null,
                () -> clusterIdentity),
            options);
    channel =
        NettyChannelBuilder.forTarget(transport.address()).directExecutor().usePlaintext().build();
  }

  /// A cluster of this version about whose members nothing is known.
  public static ReplicaStatus replicas(ClusterVersion version) {
    return new ReplicaStatus(version, version, 0, 0, List.of());
  }

  public static NodeStatus status() {
    return status(7, new Configuration(0, Membership.of(1, 2, 3), true), false);
  }

  private static NodeStatus status(long clusterId, Configuration known, boolean removed) {
    return new NodeStatus(
        1,
        clusterId,
        RoleChange.Kind.LEADER,
        3,
        1,
        100,
        98,
        97,
        List.of(new NodeStatus.Peer(2, 90, 12), new NodeStatus.Peer(3, 100, 95_000)),
        new NodeStatus.Load(0, 1, 0, new Raft.Load(0, 400, 100, 5000, 1, 1)),
        known,
        removed,
        new NodeStatus.History(
            41, Optional.of(new NodeStatus.Kept(new Position(40, 2), 1234, 5600)), List.of()),
        Capacity.UNLIMITED);
  }

  @Override
  public void close() {
    channel.shutdownNow();
    services.close();
    transport.close();
  }

  /// Adds a read index, which the shared fake cannot implement. Every snapshot reaches it.
  private static Admin withReadIndex(Admin admin) {
    InvocationHandler calls =
        (proxy, method, arguments) -> {
          if (method.getDeclaringClass() == ReadIndexSource.class) {
            return 0L;
          }
          try {
            Object result = method.invoke(admin, arguments);
            return method.getReturnType() == Admin.class ? withReadIndex((Admin) result) : result;
          } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
          }
        };
    Class<?>[] types = {Admin.class, ReadIndexSource.class};
    return (Admin) Proxy.newProxyInstance(FakeNode.class.getClassLoader(), types, calls);
  }
}
