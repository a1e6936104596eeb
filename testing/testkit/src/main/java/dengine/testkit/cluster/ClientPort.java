package dengine.testkit.cluster;

import dengine.embedded.EmbeddedEngine;
import dengine.etcd.EtcdServices;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import dengine.grpc.service.MemberServices;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/// The gRPC port on which a test node serves clients. Its peers do not use it.
final class ClientPort implements AutoCloseable {

  private final GrpcTransport transport;
  private @Nullable ClientServices services;
  private @Nullable EtcdServices etcd;

  private ClientPort(GrpcTransport transport) {
    this.transport = transport;
    // Clients reconnect at once when a node returns, and "not implemented" ends their watches.
    transport.server().expectServices(true);
  }

  /// @param address on loopback
  static ClientPort listen(long clusterId, int node, String address) {
    try {
      return new ClientPort(GrpcTransport.listen(TransportOptions.of(address, clusterId, node)));
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  void serve(EmbeddedEngine engine) {
    services =
        ClientServices.on(
            transport,
            engine.requests(),
            new MemberServices.Member(
                engine.admin(),
                engine.lifecycle(),
                engine::status,
                engine.node()::replicas,
                engine.client(),
                engine.node().gate()::identity),
            ServiceOptions.DEFAULT);
    etcd = EtcdServices.on(transport, engine, ServiceOptions.DEFAULT);
    transport.server().expectServices(false);
  }

  @Override
  public void close() {
    if (etcd != null) {
      etcd.close();
    }
    if (services != null) {
      services.close();
    }
    transport.close();
  }
}
