package dengine.cli.dev;

import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The TLS certificates of a development cluster, stored in its directory: a CA, one certificate
/// shared by all nodes, and a client certificate for commands.
public final class DevCertificates {

  private static final Duration VALIDITY = Duration.ofDays(3650);
  private static final String DIRECTORY = "tls";

  private DevCertificates() {}

  /// Creates the certificates, unless the directory already has them.
  static void create(Path cluster) throws IOException {
    Path directory = cluster.resolve(DIRECTORY);
    if (Files.exists(directory.resolve("client.crt"))) {
      return;
    }
    Files.createDirectories(directory);
    for (String left : List.of("ca", "node", "client")) { // by a start that was interrupted
      Files.deleteIfExists(directory.resolve(left + ".crt"));
      Files.deleteIfExists(directory.resolve(left + ".key"));
    }
    CertificateAuthority authority = CertificateAuthority.create("dengine dev", VALIDITY);
    authority.own().write(directory.resolve("ca.crt"), directory.resolve("ca.key"));
    authority
        .node("node", List.of("localhost", "127.0.0.1", "::1"), NodeTls.PEER_NAME, VALIDITY)
        .write(directory.resolve("node.crt"), directory.resolve("node.key"));
    // The last one: its presence says that all are there.
    authority
        .client("developer", VALIDITY)
        .write(directory.resolve("client.crt"), directory.resolve("client.key"));
  }

  /// What the nodes use; empty if the cluster does not use TLS.
  static Optional<TlsFiles> node(Path cluster) {
    return files(cluster, "node");
  }

  /// What commands use; empty if the cluster does not use TLS.
  static Optional<TlsFiles> client(Path cluster) {
    return files(cluster, "client");
  }

  private static Optional<TlsFiles> files(Path cluster, String name) {
    Path directory = cluster.resolve(DIRECTORY);
    return Files.exists(directory.resolve("client.crt"))
        ? Optional.of(
            TlsFiles.trusting(directory.resolve("ca.crt"))
                .withIdentity(directory.resolve(name + ".crt"), directory.resolve(name + ".key")))
        : Optional.empty();
  }
}
