package dengine.etcd;

import dengine.embedded.EmbeddedEngine;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Function;

/// A port at which an embedded engine is an etcd:
///
/// ```java
/// try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of("data"));
///     EtcdServer etcd = EtcdServer.start(engine, "127.0.0.1:2379")) {
///   …
/// }
/// ```
///
/// Close it before the engine. It speaks TLS as the engine does, with the same certificates.
public final class EtcdServer implements AutoCloseable {

  private final GrpcTransport transport;
  private final EtcdServices services;

  private EtcdServer(GrpcTransport transport, EtcdServices services) {
    this.transport = transport;
    this.services = services;
  }

  /// For [EmbeddedEngine.Builder#serve]: a port that opens and closes with its engine.
  ///
  /// @param address `host:port`
  public static Function<EmbeddedEngine, EtcdServer> at(String address) {
    return engine -> start(engine, address);
  }

  /// Listens for etcd's clients.
  ///
  /// @param address `host:port`; with port 0 a free one
  /// @throws UncheckedIOException if the address cannot be listened on
  public static EtcdServer start(EmbeddedEngine engine, String address) {
    try {
      TransportOptions options =
          TransportOptions.of(
                  address, engine.node().identity().clusterId(), engine.node().identity().nodeId())
              .withRoomFor(
                  engine.config().raft().maxMessageBytes(),
                  engine.config().limits().maxRequestBytes());
      GrpcTransport transport =
          GrpcTransport.listen(
              options, PeerSecurity.of(engine.config().tls()), engine.node().memory());
      // Clients reconnect at once when a node returns, and "not implemented" ends their watches.
      transport.server().expectServices(true);
      EtcdServices services =
          new EtcdServices(
              transport, engine, ServiceOptions.DEFAULT, Optional.of(transport.address()));
      transport.server().expectServices(false);
      return new EtcdServer(transport, services);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  /// Where it listens: `host:port`.
  public String address() {
    return transport.address();
  }

  /// Ends all calls and watches, and releases the port. The engine goes on.
  @Override
  public void close() {
    services.close();
    transport.close();
  }
}
