package dengine.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.Auth;
import dengine.api.Permission;
import dengine.api.Role;
import dengine.etcd.EtcdServer;
import dengine.fixtures.TestPorts;
import dengine.server.config.ServerConfig;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// etcd's protocol as JSON, at a node that takes TLS only and knows users by their certificates.
@Timeout(60)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SecureEtcdTest {

  private static final Duration DAY = Duration.ofDays(1);

  private final CertificateAuthority authority = CertificateAuthority.create("ca", DAY);
  private StandaloneEngine server;
  private String address;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    authority.own().write(directory.resolve("ca.crt"), directory.resolve("ca.key"));
    authority
        .node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, DAY)
        .write(directory.resolve("node.crt"), directory.resolve("node.key"));
    address = TestPorts.address();
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.resolve("data").toString())
                .set("cluster.listen_address", address)
                .set("cluster.initial_cluster", "1=" + address.replace("127.0.0.1", "localhost"))
                .set("security.tls.mode", "require")
                .set("security.tls.authority", directory.resolve("ca.crt").toString())
                .set("security.tls.certificate", directory.resolve("node.crt").toString())
                .set("security.tls.key", directory.resolve("node.key").toString())
                .build());
    var _ = server.engine().waitReady(Duration.ofSeconds(30));
    Auth auth = server.engine().admin().auth();
    List.of("root", "ada", "bob").forEach(user -> auth.addUser(user, Optional.empty()));
    auth.putRole(new Role("app", List.of(Permission.key(Permission.Access.READ_WRITE, "foo"))));
    auth.grant("root", Role.ADMIN);
    auth.grant("ada", "app");
    auth.putRole(
        new Role("other", List.of(Permission.prefix(Permission.Access.READ_WRITE, "bar"))));
    auth.grant("bob", "other");
    auth.enable();
  }

  @AfterAll
  void stop() {
    server.close();
  }

  private String post(String user, String path, String body) throws Exception {
    return post(user, URI.create("https://" + address + "/v3/" + path), body);
  }

  /// Quotes are single ones in both directions.
  private String post(String user, URI target, String body) throws Exception {
    try (HttpClient http = client(user)) {
      return http.send(request(target, body), BodyHandlers.ofString()).body().replace('"', '\'');
    }
  }

  private static HttpRequest request(URI target, String body) {
    return HttpRequest.newBuilder(target)
        .POST(BodyPublishers.ofString(body.replace('\'', '"')))
        .build();
  }

  /// Offers both HTTP/2 and HTTP/1.1, as curl and proxies do.
  private HttpClient client(String user) throws Exception {
    CertificateAuthority.Issued own = authority.client(user, DAY);
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setCertificateEntry("ca", authority.own().certificate());
    store.setKeyEntry("own", own.key(), new char[0], new Certificate[] {own.certificate()});
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(tls).build();
  }

  @Test
  void jsonAndGrpcShareAnHttp2Connection() throws Exception {
    URI base = URI.create("https://" + address);
    String value = "eHh4".repeat(100_000);
    HttpRequest grpc =
        HttpRequest.newBuilder(base.resolve("/etcdserverpb.KV/Range"))
            .header("content-type", "application/grpc")
            .POST(BodyPublishers.ofString("\0\0\0\0\5\n\3big"))
            .build();

    try (HttpClient http = client("root");
        Stream<String> watch =
            http.send(
                    request(base.resolve("/v3/watch"), "{'create_request':{'key':'Ymln'}}"),
                    BodyHandlers.ofLines())
                .body()) {
      var put =
          http.send(
              request(base.resolve("/v3/kv/put"), "{'key':'Ymln','value':'" + value + "'}"),
              BodyHandlers.ofString());

      assertThat(put.version()).isEqualTo(HttpClient.Version.HTTP_2);
      assertThat(watch.skip(1).findFirst().orElseThrow()).contains(value);
      assertThat(http.send(grpc, BodyHandlers.ofString()).body()).contains("x".repeat(300_000));
      assertThat(
              http.send(
                      request(base.resolve("/v3/kv/put"), " ".repeat(12 << 20)),
                      BodyHandlers.discarding())
                  .statusCode())
          .isEqualTo(413);
    }
  }

  @Test
  void theCertificateSaysWhoAsks() throws Exception {
    assertThat(post("ada", "kv/range", "{'key':'Zm9v'}")).contains("'revision'");
    assertThat(post("bob", "kv/range", "{'key':'Zm9v'}")).contains("permission denied");
    assertThat(post("stranger", "kv/range", "{'key':'Zm9v'}")).contains("user name is empty");
  }

  @Test
  void membersAreNamedAsOthersReachThem() throws Exception {
    assertThat(post("ada", "cluster/member/list", "{'linearizable':true}"))
        .contains("'clientURLs':['https://localhost:");
  }

  @Test
  void aPortOfItsOwnIsProtectedAsTheEngineIs() throws Exception {
    try (EtcdServer port = EtcdServer.start(server.engine(), "127.0.0.1:0")) {
      String target = port.address() + "/v3/auth/status";

      assertThat(post("ada", URI.create("https://" + target), "{}")).contains("'enabled':true");
      assertThatThrownBy(() -> post("ada", URI.create("http://" + target), "{}"))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void aLeaseIsUsedByThoseWhoMayWriteItsKeys() throws Exception {
    post("ada", "lease/grant", "{'ID':7,'TTL':600}");
    post("ada", "kv/put", "{'key':'Zm9v','lease':7}");

    assertThat(post("ada", "lease/keepalive", "{'ID':7}")).contains("'TTL':'600'");
    String join = "{'key':'YmFy','lease':7}";
    assertThat(post("bob", "kv/put", join)).contains("permission denied");
    assertThat(post("bob", "kv/txn", "{'success':[{'request_put':" + join + "}]}"))
        .contains("permission denied");
    assertThat(post("bob", "lease/keepalive", "{'ID':7}")).contains("permission denied");
    // The first response begins the stream, so the failure is one of its lines.
    assertThat(post("bob", "lease/keepalive", "{'ID':0}{'ID':7}"))
        .contains("'grpc_code':7", "'http_code':403");

    post("bob", "lease/grant", "{'ID':8,'TTL':600}");
    for (String path : List.of("lock/lock", "election/campaign")) {
      assertThat(post("bob", path, "{'name':'YmFy','lease':7}")).contains("permission denied");
      assertThat(post("bob", path, "{'name':'YmFy','lease':8}")).contains("'key'");
    }
  }

  @Test
  void usersSeeTheirOwnPermissionsAndNoHashes() throws Exception {
    assertThat(post("ada", "auth/user/get", "{'name':'ada'}")).contains("'roles':['app']");
    assertThat(post("ada", "auth/role/get", "{'role':'app'}")).contains("READWRITE");
    assertThat(post("bob", "auth/user/get", "{'name':'ada'}")).contains("permission denied");
    assertThat(post("bob", "auth/role/get", "{'role':'app'}")).contains("permission denied");
    assertThat(post("ada", "maintenance/hashkv", "{}")).contains("permission denied");
  }

  @Test
  void onlyTheRoleRootMakesAnAdministrator() throws Exception {
    assertThat(post("root", "auth/user/grant", "{'user':'bob','role':'admin'}"))
        .contains("role name not found");
    assertThat(post("root", "auth/role/delete", "{'role':'root'}"))
        .contains("invalid auth management");
  }

  @Test
  void aRoleMayHaveAnyRangeThatHasAKey() throws Exception {
    String fromXToZ = "'key':'eA==','range_end':'eg=='";
    post("root", "auth/role/grant", "{'name':'other','perm':{" + fromXToZ + "}}");

    assertThat(post("root", "auth/role/get", "{'role':'other'}")).contains(fromXToZ);
    assertThat(post("bob", "kv/range", "{'key':'eQ=='}")).doesNotContain("permission denied");
    assertThat(post("bob", "kv/range", "{'key':'eg=='}")).contains("permission denied");

    post("root", "auth/role/revoke", "{'role':'other'," + fromXToZ + "}");
    assertThat(post("bob", "kv/range", "{'key':'eQ=='}")).contains("permission denied");
    String backwards = "{'name':'other','perm':{'key':'eg==','range_end':'eA=='}}";
    assertThat(post("root", "auth/role/grant", backwards)).contains("invalid auth management");
  }

  @Test
  void aRoleMayHaveAllKeys() throws Exception {
    String all = "{'key':'AA==','range_end':'AA=='}";
    post("root", "auth/role/add", "{'name':'reader'}");

    post("root", "auth/role/grant", "{'name':'reader','perm':" + all + "}");

    assertThat(post("root", "auth/role/get", "{'role':'reader'}")).contains(all);
  }
}
