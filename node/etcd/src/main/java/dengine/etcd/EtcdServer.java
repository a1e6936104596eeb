package dengine.etcd;

import dengine.embedded.EmbeddedEngine;
import dengine.etcd.wiring.EtcdServices;
import dengine.grpc.call.ServiceOptions;
import dengine.grpc.peer.GrpcTransport;
import dengine.grpc.peer.PeerSecurity;
import dengine.grpc.peer.TransportOptions;
import dengine.server.config.ConfigException;
import dengine.server.config.exposure.Exposure;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.function.Function;

/// Serves the etcd v3 API for an embedded engine, on a dedicated port:
///
/// ```java
/// try (EmbeddedEngine engine = EmbeddedEngine.start(Path.of("data"));
///     EtcdServer etcd = EtcdServer.start(engine, "127.0.0.1:2379")) {
///   …
/// }
/// ```
///
/// Close it before the engine. It uses the engine's TLS settings and certificates.
public final class EtcdServer implements AutoCloseable {

  private final GrpcTransport transport;
  private final EtcdServices services;

  private EtcdServer(GrpcTransport transport, EtcdServices services) {
    this.transport = transport;
    this.services = services;
  }

  /// Returns a factory for [EmbeddedEngine.Builder#serve]. The server stops with its engine.
  ///
  /// @param address `host:port`
  public static Function<EmbeddedEngine, EtcdServer> at(String address) {
    return engine -> start(engine, address);
  }

  /// Starts listening for etcd clients.
  ///
  /// @param address `host:port`; port 0 picks a free port
  /// @throws ConfigException if the address is not on loopback, and the engine neither has a
  ///     certificate nor allows plaintext, runs on a JVM that miscompiles, or is a single node
  ///     that has created its cluster without `dengine init`
  /// @throws UncheckedIOException if the address cannot be bound
  public static EtcdServer start(EmbeddedEngine engine, String address) {
    Exposure.checkLatePort(
        engine.config().tls(),
        "the etcd port",
        address,
        engine.config().dataDir().toAbsolutePath().normalize(),
        engine.node().membership().membership().members().size() == 1);
    try {
      TransportOptions options =
          TransportOptions.of(
                  address, engine.node().identity().clusterId(), engine.node().identity().nodeId())
              .withCapacityFor(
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

  /// Returns the listen address as `host:port`.
  public String address() {
    return transport.address();
  }

  /// Ends all calls and watches, and releases the port. The engine keeps running.
  @Override
  public void close() {
    services.close();
    transport.close();
  }
}
