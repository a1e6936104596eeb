package dengine.spring;

import dengine.client.GrpcClient;
import dengine.embedded.EmbeddedEngine;
import dengine.fixtures.TestPorts;
import dengine.fixtures.network.TcpProxy;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.grpc.service.ClientServices;
import dengine.grpc.service.MemberServices;
import dengine.tls.NodeTls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// A single-node cluster that serves remote clients.
final class TestServer implements AutoCloseable {

  final EmbeddedEngine engine;

  private final int port = TestPorts.port();
  private final GrpcTransport transport;
  private final ClientServices services;

  TestServer(Path directory) throws IOException {
    this(directory, NodeTls.OFF);
  }

  TestServer(Path directory, NodeTls tls) throws IOException {
    engine = EmbeddedEngine.start(directory);
    engine.waitReady(Duration.ofSeconds(30));
    long clusterId = engine.config().effectiveClusterId();
    transport =
        GrpcTransport.listen(TransportOptions.of(address(), clusterId, 1), PeerSecurity.of(tls));
    services =
        ClientServices.on(
            transport,
            engine.requests(),
            List.of(),
            new MemberServices.Member(
                engine.admin(),
                engine.lifecycle(),
                engine::status,
                engine.node()::replicas,
                engine.client(),
                () -> 0),
            ServiceOptions.DEFAULT);
  }

  String address() {
    return "127.0.0.1:" + port;
  }

  /// Opens a link to the server that a test can break.
  TcpProxy link() throws IOException {
    return TcpProxy.to(port);
  }

  /// Connects a client whose calls hang, rather than fail, while the link is silent.
  static GrpcClient patientClient(TcpProxy link) {
    return GrpcClient.builder(link.address()).deadline(Duration.ofHours(1)).connect();
  }

  @Override
  public void close() {
    services.close();
    transport.close();
    engine.close();
  }
}
