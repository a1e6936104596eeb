package dengine.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Permission;
import dengine.api.PermissionDeniedException;
import dengine.api.Role;
import dengine.api.service.Command;
import dengine.client.ReplicaClient;
import dengine.machine.Service;
import dengine.machine.Table;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import dengine.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A service with tables on nodes that require TLS and client certificates.
@Tag("slow")
final class CertificateLoginTest {

  private static final Duration DAY = Duration.ofDays(1);

  record Guests(Table<String, Boolean> names) {}

  record Sign() implements Command<Void> {}

  private static final Service<Guests, Void> BOOK =
      Service.transactional("book", Guests.class)
          .action(
              Sign.class,
              (guests, sign, context) -> guests.names.put(context.caller().orElse(""), true));

  @TempDir Path directory;

  private final CertificateAuthority authority = CertificateAuthority.create("test", DAY);

  @Test
  void theCertificateNamesTheCallerAndDecidesItsPermissions() throws IOException {
    try (var cluster = secured().startAll(BOOK)) {
      var follower = cluster.follower().service(BOOK);
      follower.submit(new Sign()); // forwarded over TLS
      var auth = cluster.leader().admin().auth();
      var signing = Permission.key(Permission.Access.WRITE, "dengine:service/book/commands/Sign");
      auth.putRole(new Role("guest", List.of(signing)));
      List.of("root", "ada", "eve").forEach(user -> auth.addUser(user, Optional.empty()));
      auth.grant("root", Role.ADMIN);
      auth.grant("ada", "guest");
      auth.enable();
      var ada = connect(cluster, "ada");
      var eve = connect(cluster, "eve");
      // Every node has applied the rules once it has served a linearizable read.
      List.of(1, 2).forEach(id -> cluster.node(id).service(BOOK).read(it -> it.names.size()));

      ada.submit(new Sign());

      assertThatThrownBy(() -> eve.submit(new Sign()))
          .isInstanceOf(PermissionDeniedException.class)
          .hasMessageContaining("eve");
      var stranger = connect(cluster, "stranger");
      assertThatThrownBy(() -> stranger.submit(new Sign()))
          .isInstanceOf(PermissionDeniedException.class)
          .hasMessageContaining("a certificate that names an existing user");
      List<String> names =
          follower.read(guests -> guests.names.rows().stream().map(row -> row.key()).toList());
      assertThat(names).containsExactly("", "ada");
    }
  }

  private TablesCluster secured() throws IOException {
    authority.own().write(file("ca.crt"), file("ca.key"));
    authority
        .node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, DAY)
        .write(file("node.crt"), file("node.key"));
    return new TablesCluster(directory, 2)
        .set("security.tls.mode", "require")
        .set("security.tls.client_certificates", "true")
        .set("security.tls.authority", file("ca.crt").toString())
        .set("security.tls.certificate", file("node.crt").toString())
        .set("security.tls.key", file("node.key").toString());
  }

  private ReplicaClient<Void> connect(TablesCluster cluster, String user) throws IOException {
    Path certificate = file(user + ".crt");
    Path key = file(user + ".key");
    authority.client(user, DAY).write(certificate, key);
    TlsFiles files = TlsFiles.trusting(file("ca.crt")).withIdentity(certificate, key);
    return cluster.connect(cluster.builder(Void.class).tls(files));
  }

  private Path file(String name) {
    return directory.resolve(name);
  }
}
