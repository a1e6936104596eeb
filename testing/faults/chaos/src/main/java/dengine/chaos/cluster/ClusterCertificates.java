package dengine.chaos.cluster;

import dengine.fixtures.TestPorts;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import dengine.tls.TlsMode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// Certificates for a cluster of server processes: one for each node, and one for its clients.
public final class ClusterCertificates {

  private static final Duration VALIDITY = Duration.ofDays(30);

  private final Path directory;

  private final CertificateAuthority authority = CertificateAuthority.create("chaos", VALIDITY);

  private ClusterCertificates(Path directory) {
    this.directory = directory;
  }

  /// Creates the certificates in a directory next to the nodes' data.
  public static ClusterCertificates create(ProcessCluster cluster) throws IOException {
    ClusterCertificates made =
        new ClusterCertificates(cluster.data(1).resolveSibling("certificates"));
    Files.createDirectories(made.directory);
    made.write(made.authority.own(), "ca");
    made.write(made.authority.client("client", VALIDITY), "client");
    for (int node : cluster.nodes()) {
      made.renew(node);
    }
    return made;
  }

  /// Replaces a node's certificate and key.
  public void renew(int node) throws IOException {
    write(authority.node("node", List.of(NodeNames.of(node)), NodeTls.PEER_NAME, VALIDITY), "new");
    for (String suffix : List.of(".key", ".crt")) {
      Files.move(
          directory.resolve("new" + suffix),
          directory.resolve("node-" + node + suffix),
          StandardCopyOption.ATOMIC_MOVE);
    }
  }

  /// Restarts a cluster so that it takes nothing but TLS, and has its clients connect by it.
  public static void require(ProcessCluster cluster) throws IOException {
    ClusterCertificates certificates = create(cluster);
    cluster.nodes().forEach(cluster::stop);
    cluster.reconfigure(node -> certificates.settings(node, TlsMode.REQUIRE));
    cluster.connectBy(Optional.of(certificates.client()));
    cluster.nodes().forEach(cluster::start);
  }

  private void write(CertificateAuthority.Issued issued, String name) throws IOException {
    issued.write(directory.resolve(name + ".crt"), directory.resolve(name + ".key"));
  }

  /// The files of a client.
  public TlsFiles client() {
    return TlsFiles.trusting(directory.resolve("ca.crt"))
        .withIdentity(directory.resolve("client.crt"), directory.resolve("client.key"));
  }

  /// A free monitoring port for a node that requires TLS.
  public MonitoringPort monitoringPort(int node) {
    try (InputStream ca = Files.newInputStream(directory.resolve("ca.crt"))) {
      KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
      trusted.load(null, null);
      trusted.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(trusted);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return new MonitoringPort(
          NodeNames.of(node) + ":" + TestPorts.port(), Optional.of(context.getSocketFactory()));
    } catch (IOException | GeneralSecurityException unusable) {
      throw new IllegalStateException("cannot load the CA certificate", unusable);
    }
  }

  /// The settings of a node, as lines of TOML.
  public String settings(int node, TlsMode mode) {
    return """
    [security.tls]
    certificate = "%s"
    key = "%s"
    authority = "%s"
    mode = "%s"
    """
        .formatted(
            directory.resolve("node-" + node + ".crt"),
            directory.resolve("node-" + node + ".key"),
            directory.resolve("ca.crt"),
            mode.name().toLowerCase(Locale.ROOT));
  }
}
