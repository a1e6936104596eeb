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
  private static final String FOLDER = "tls";

  private DevCertificates() {}

  /// Makes them, unless the folder has them.
  static void create(Path cluster) throws IOException {
    Path folder = cluster.resolve(FOLDER);
    if (Files.exists(folder.resolve("client.crt"))) {
      return;
    }
    Files.createDirectories(folder);
    for (String left : List.of("ca", "node", "client")) { // by a start that was interrupted
      Files.deleteIfExists(folder.resolve(left + ".crt"));
      Files.deleteIfExists(folder.resolve(left + ".key"));
    }
    CertificateAuthority authority = CertificateAuthority.create("dengine dev", VALIDITY);
    authority.own().write(folder.resolve("ca.crt"), folder.resolve("ca.key"));
    authority
        .node("node", List.of("localhost", "127.0.0.1", "::1"), NodeTls.PEER_NAME, VALIDITY)
        .write(folder.resolve("node.crt"), folder.resolve("node.key"));
    // The last one: its presence says that all are there.
    authority
        .client("developer", VALIDITY)
        .write(folder.resolve("client.crt"), folder.resolve("client.key"));
  }

  /// What the nodes use; empty if the cluster speaks in the clear.
  static Optional<TlsFiles> node(Path cluster) {
    return files(cluster, "node");
  }

  /// What commands use; empty if the cluster speaks in the clear.
  static Optional<TlsFiles> client(Path cluster) {
    return files(cluster, "client");
  }

  private static Optional<TlsFiles> files(Path cluster, String name) {
    Path folder = cluster.resolve(FOLDER);
    return Files.exists(folder.resolve("client.crt"))
        ? Optional.of(
            TlsFiles.trusting(folder.resolve("ca.crt"))
                .withIdentity(folder.resolve(name + ".crt"), folder.resolve(name + ".key")))
        : Optional.empty();
  }
}
