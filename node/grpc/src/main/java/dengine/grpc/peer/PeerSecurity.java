package dengine.grpc.peer;

import dengine.grpc.auth.ConnectionTrust;
import dengine.tls.ClientCertificates;
import dengine.tls.NodeCertificates;
import dengine.tls.NodeTls;
import dengine.tls.TlsFileException;
import dengine.tls.TlsMode;
import dengine.tls.net.Address;
import dengine.tls.net.Channels;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// The TLS policy for connecting to peers and authenticating them. Thread-safe.
public final class PeerSecurity implements ConnectionTrust, AutoCloseable {

  /// Plaintext only: every connection is trusted.
  public static final PeerSecurity OFF = new PeerSecurity(null);

  private final @Nullable NodeCertificates certificates;

  private PeerSecurity(@Nullable NodeCertificates certificates) {
    this.certificates = certificates;
  }

  /// Reads the files of a node.
  ///
  /// @throws TlsFileException if one of them cannot be used
  public static PeerSecurity of(NodeTls settings) {
    return settings.mode() == TlsMode.OFF ? OFF : new PeerSecurity(new NodeCertificates(settings));
  }

  /// The node's certificates; empty if it uses plaintext only.
  public Optional<NodeCertificates> certificates() {
    return Optional.ofNullable(certificates);
  }

  /// Prepares a channel to a peer. Looks its name up, and so may block.
  ///
  /// @param address `host:port`
  /// @param failures attempts that failed since the last success
  /// @throws io.grpc.StatusRuntimeException if there is no such host
  public NettyChannelBuilder channelTo(String address, int failures) {
    return Channels.to(address, failures, tls(failures));
  }

  /// What protects a connection to a peer after so many failures; null for nothing. A node that
  /// only prefers TLS tries each way twice, because the peer may not have its certificates yet.
  @Nullable SslContext tls(int failures) {
    if (certificates == null || !certificates.mode().connectsByTls()) {
      return null;
    }
    boolean plain = certificates.mode() == TlsMode.PREFER && failures / 2 % 2 == 1;
    return plain ? null : certificates.forPeers();
  }

  @Override
  public boolean isClient(@Nullable SSLSession session) {
    return certificates == null || session == null || certificates.isOfClient(session);
  }

  @Override
  public boolean isAdmitted(@Nullable SSLSession session) {
    return certificates == null
        || certificates.clientPolicy() != ClientCertificates.REQUIRED
        || isClient(session)
        || isPeer(session);
  }

  @Override
  public boolean isAdmittedWithoutUsers(@Nullable SSLSession session) {
    return certificates == null
        || certificates.clientPolicy() == ClientCertificates.OPTIONAL
        || isClient(session)
        || isPeer(session);
  }

  @Override
  public boolean isPeer(@Nullable SSLSession session) {
    return rejectionReason(session).isEmpty();
  }

  /// Why the other end of a connection is not a peer; empty for a peer.
  ///
  /// @param session null for a plaintext connection
  Optional<String> rejectionReason(@Nullable SSLSession session) {
    if (certificates == null) {
      return Optional.empty();
    }
    if (session == null) {
      return certificates.mode().acceptsPlain()
          ? Optional.empty()
          : Optional.of("not encrypted"); // unreachable: such connections are not served
    }
    return certificates.refusalOfPeer(session);
  }

  /// What an operator should change, a sentence each.
  ///
  /// @param listen the address on which the node listens
  List<String> warnings(String listen) {
    List<String> warnings = new ArrayList<>();
    boolean acceptsPlain = certificates == null || certificates.mode().acceptsPlain();
    if (acceptsPlain && !Address.parse(listen).isLoopback()) {
      warnings.add(
          "everyone who can reach "
              + listen
              + " can read and write everything, because the node accepts plaintext"
              + " connections; see security.tls");
    }
    if (certificates != null) {
      warnings.addAll(certificates.warnings());
    }
    return warnings;
  }

  @Override
  public void close() {
    if (certificates != null) {
      certificates.close();
    }
  }
}
