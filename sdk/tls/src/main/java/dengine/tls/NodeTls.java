package dengine.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// How a node protects its connections.
///
/// Peers always know each other mutually: a peer's certificate has to come from the peers'
/// authority **and** to carry one of the permitted names. One that only proves that some company
/// signed it opens nothing.
///
/// @param mode what the node speaks
/// @param files its certificate and key, and the authority of clients
/// @param peerAuthority the authority of peers; empty for that of clients
/// @param peerNames a peer's certificate must have one of these names: a DNS name (`*.` at its
///     start stands for one label), IP address, URI or common name
/// @param clientCertificates whether every client must show a certificate of the authority
public record NodeTls(
    TlsMode mode,
    TlsFiles files,
    Optional<Path> peerAuthority,
    List<String> peerNames,
    boolean clientCertificates) {

  /// The name that `dengine cert node` writes into each node's certificate.
  public static final String PEER_NAME = "peer.dengine.internal";

  /// Everything in the clear.
  public static final NodeTls OFF =
      new NodeTls(
          TlsMode.OFF, TlsFiles.trustingRuntime(), Optional.empty(), List.of(PEER_NAME), false);

  public NodeTls {
    peerNames = List.copyOf(peerNames);
    if (mode != TlsMode.OFF && (files.certificate().isEmpty() || files.authority().isEmpty())) {
      throw new IllegalArgumentException(
          "tls: a node needs a certificate, its key and an authority; missing: "
              + (files.certificate().isEmpty() ? "certificate" : "authority"));
    }
    if (peerNames.isEmpty()) {
      throw new IllegalArgumentException(
          "tls: peerNames is empty, permitted: names of which each peer's certificate has one");
    }
  }

  /// TLS only, for clients and peers, whose certificates come from one authority.
  ///
  /// @param files with a certificate, its key and an authority
  public static NodeTls required(TlsFiles files) {
    return OFF.withFiles(files).withMode(TlsMode.REQUIRE);
  }

  /// The same with other files.
  public NodeTls withFiles(TlsFiles other) {
    return new NodeTls(mode, other, peerAuthority, peerNames, clientCertificates);
  }

  /// The same in another mode.
  public NodeTls withMode(TlsMode other) {
    return new NodeTls(other, files, peerAuthority, peerNames, clientCertificates);
  }

  /// The same with an authority for peers alone.
  public NodeTls withPeerAuthority(Path authority) {
    return new NodeTls(mode, files, Optional.of(authority), peerNames, clientCertificates);
  }

  /// The same with other names of peers.
  public NodeTls withPeerNames(List<String> names) {
    return new NodeTls(mode, files, peerAuthority, names, clientCertificates);
  }

  /// The same, and every client must show a certificate.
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
