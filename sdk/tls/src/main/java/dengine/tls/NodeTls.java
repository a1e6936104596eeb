package dengine.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A node's TLS settings.
///
/// Peers always use mutual TLS. A peer's certificate must be issued by the peer certificate
/// authority (CA) **and** contain one of the permitted names. A signature from a company-wide CA is
/// not enough on its own.
///
/// @param mode whether the node uses TLS, plaintext or both
/// @param files the node's certificate and key, and the client CA
/// @param peerAuthority the peer CA; empty to use the client CA
/// @param peerNames a peer's certificate must have one of these names: a DNS name (`*.` at its
///     start stands for one label), IP address, URI or common name
/// @param clientCertificates whether every client must present a certificate from the client CA
public record NodeTls(
    TlsMode mode,
    TlsFiles files,
    Optional<Path> peerAuthority,
    List<String> peerNames,
    boolean clientCertificates) {

  /// The name that `dengine cert node` writes into each node's certificate.
  public static final String PEER_NAME = "peer.dengine.internal";

  /// Plaintext only.
  public static final NodeTls OFF =
      new NodeTls(
          TlsMode.OFF, TlsFiles.trustingRuntime(), Optional.empty(), List.of(PEER_NAME), false);

  /// Throws [IllegalArgumentException] if TLS is on without a certificate and a CA, or if there is
  /// no peer name.
  public NodeTls {
    peerNames = List.copyOf(peerNames);
    if (mode != TlsMode.OFF && (files.certificate().isEmpty() || files.authority().isEmpty())) {
      throw new IllegalArgumentException(
          "tls: a node needs a certificate, its key and a certificate authority; missing: "
              + (files.certificate().isEmpty() ? "certificate" : "authority"));
    }
    if (peerNames.isEmpty()) {
      throw new IllegalArgumentException(
          "tls: peerNames is empty, permitted: one or more names; each peer's certificate"
              + " must contain one of them");
    }
  }

  /// Requires TLS for clients and peers, with one CA for both.
  ///
  /// @param files must include a certificate, its key and a CA
  public static NodeTls required(TlsFiles files) {
    return OFF.withFiles(files).withMode(TlsMode.REQUIRE);
  }

  /// Returns a copy with different files.
  public NodeTls withFiles(TlsFiles other) {
    return new NodeTls(mode, other, peerAuthority, peerNames, clientCertificates);
  }

  /// Returns a copy with a different mode.
  public NodeTls withMode(TlsMode other) {
    return new NodeTls(other, files, peerAuthority, peerNames, clientCertificates);
  }

  /// Returns a copy with a separate CA for peers.
  public NodeTls withPeerAuthority(Path caFile) {
    return new NodeTls(mode, files, Optional.of(caFile), peerNames, clientCertificates);
  }

  /// Returns a copy with different permitted peer names.
  public NodeTls withPeerNames(List<String> names) {
    return new NodeTls(mode, files, peerAuthority, names, clientCertificates);
  }

  /// Returns a copy that requires every client to present a certificate (mutual TLS).
  public NodeTls withClientCertificates() {
    return new NodeTls(mode, files, peerAuthority, peerNames, true);
  }

  /// All files that are set.
  List<Path> allFiles() {
    List<Path> all = new ArrayList<>(files.all());
    peerAuthority.ifPresent(all::add);
    return all;
  }
}
