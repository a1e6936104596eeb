package dengine.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dengine.api.Auth;
import dengine.api.service.Command;
import dengine.api.service.Query;
import dengine.embedded.http.HttpEndpoints;
import dengine.embedded.request.AuthRevisionFile;
import dengine.fixtures.TestPorts;
import dengine.machine.Cell;
import dengine.machine.Service;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import dengine.tls.CertificateAuthority;
import dengine.tls.NodeTls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import javax.net.SocketFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Every route of the HTTP ports has the guard that `docs/security.md` gives it. A new route fails
/// these tests until it is listed in [Guard].
@Tag("medium")
@Timeout(180)
final class RouteGuardsTest {
  private static final String ANONYMOUS = "";

  private enum Guard {
    PUBLIC("GET /(livez|readyz|primary|replica|ui/\\w+\\.(js|css|svg))"),
    METRICS("GET /metrics"),
    OVERVIEW("GET /(ui/members)?"),
    /// Shows each user a part.
    LIST("GET /ui/(leases|lease|locks|access|services)"),
    DATA("GET /ui/(tree|key|history|rows|index-problems|timers|events|failed-events)"),
    EDIT("POST /ui/(put|delete)"),
    DESCRIPTION("GET /services/shop/openapi.json"),
    CALL("GET /services/shop/events|POST /services/shop/(commands/Order|queries/Count)");

    final String routes;

    Guard(String routes) {
      this.routes = routes;
    }

    static Guard of(String route) {
      return Arrays.stream(values())
          .filter(guard -> route.matches(guard.routes))
          .findFirst()
          .orElseThrow(() -> new AssertionError("document and list the guard of " + route));
    }
  }

  record Order() implements Command<Void> {}

  record Count() implements Query<Long> {}

  record Ordered() {}

  record Shop(Cell<Long> orders) {}

  private static final Service<Shop, Ordered> SHOP =
      Service.transactional("shop", Shop.class, Ordered.class)
          .action(Order.class, (shop, order, context) -> context.publish(new Ordered()))
          .query(Count.class, (shop, count) -> 0L);

  @TempDir Path directory;
  private EmbeddedEngine engine;
  private boolean usesApiPort;
  private SocketFactory sockets = SocketFactory.getDefault();

  /// The visitor's name for the node. With any other name, it counts as remote.
  private String host = "localhost";

  @AfterEach
  void stop() {
    engine.close();
  }

  @Test
  void withoutAuthenticationOnlyLocalVisitorsSeeData() throws Exception {
    start(config());

    assertThat(routes()).map(Guard::of).contains(Guard.values());
    assertRejects(ANONYMOUS, Guard.EDIT);
    await()
        .untilAsserted(
            () -> assertThat(page("/ui/members", ANONYMOUS)).contains("\"Order\"", "\"Count\""));
    host = "node.example";
    assertRejects(ANONYMOUS, Guard.LIST, Guard.DATA, Guard.EDIT);
    assertThat(page("/ui/members", ANONYMOUS)).doesNotContain("\"Order\"", "\"Count\"");
  }

  @Test
  void withAuthenticationPermissionsDecide() throws Exception {
    start(config());
    addUsers();
    host = "node.example";

    assertRejects(
        ANONYMOUS,
        Guard.METRICS,
        Guard.OVERVIEW,
        Guard.LIST,
        Guard.DATA,
        Guard.EDIT,
        Guard.DESCRIPTION,
        Guard.CALL);
    assertRejects("guest", Guard.METRICS, Guard.DATA, Guard.EDIT, Guard.CALL);
    assertThat(page("/ui/services", "guest")).doesNotContain("orders");
    assertRejects("monitor", Guard.DATA, Guard.EDIT, Guard.CALL);
    assertRejects("admin");
  }

  @Test
  void whereClientsNeedCertificatesNotEvenAnAdministratorSeesData() throws Exception {
    start(withTls().set("security.tls.client_certificates", "true"));
    Guard[] closed = {Guard.LIST, Guard.DATA, Guard.EDIT, Guard.DESCRIPTION, Guard.CALL};

    assertRejects(ANONYMOUS, closed);
    addUsers();
    assertRejects("admin", closed);
  }

  @Test
  void thePortOfTheApiHasTheSameGuardsAndNoConsole() throws Exception {
    start(config().set("monitoring.service_api_address", TestPorts.address()));
    addUsers();
    usesApiPort = true;

    assertThat(routes()).map(Guard::of).containsOnly(Guard.PUBLIC, Guard.DESCRIPTION, Guard.CALL);
    assertRejects(ANONYMOUS, Guard.DESCRIPTION, Guard.CALL);
    assertRejects("guest", Guard.CALL);
    assertRejects("admin");
  }

  @Test
  void theSettingsRemoveAllRoutesWithData() {
    start(config().set("monitoring.console_keys", "false").set("monitoring.service_api", "false"));

    assertThat(routes()).map(Guard::of).containsOnly(Guard.PUBLIC, Guard.METRICS, Guard.OVERVIEW);
  }

  @Test
  void aRestartedNodeThatHasNotLoadedItsUsersServesNoGuardedRoute() throws Exception {
    String own = TestPorts.address();
    ServerConfig alone =
        config()
            .set("cluster.listen_address", own)
            .set("cluster.initial_cluster", "1=%s,2=%s".formatted(own, TestPorts.address()))
            .build();
    engine = EmbeddedEngine.builder(alone).service(SHOP).start();
    assertThat(status("GET /metrics", ANONYMOUS)).as("an empty directory").isEqualTo(503);
    engine.close();
    new AuthRevisionFile(directory.resolve("data")).write(0);
    engine = EmbeddedEngine.builder(alone).service(SHOP).start();
    assertThat(status("GET /metrics", ANONYMOUS)).as("known to have no users").isEqualTo(200);
    engine.close();
    new AuthRevisionFile(directory.resolve("data")).write(7);

    engine = EmbeddedEngine.builder(alone).service(SHOP).start();

    for (String route : routes()) {
      if (Guard.of(route) != Guard.PUBLIC) {
        assertThat(status(route, ANONYMOUS)).as(route).isEqualTo(503);
      }
    }
  }

  /// Requires that exactly the routes with these guards reject the user.
  private void assertRejects(String user, Guard... guards) throws IOException {
    for (String route : routes()) {
      int status = status(route, user);
      if (List.of(guards).contains(Guard.of(route))) {
        assertThat(status).as("%s as '%s'", route, user).isIn(401, 403);
      } else {
        assertThat(status).as("%s as '%s'", route, user).isNotIn(401, 403, 429, 500);
      }
    }
  }

  private Set<String> routes() {
    return port().routes();
  }

  private HttpEndpoints port() {
    var operations = engine.host().operations();
    return (usesApiPort ? operations.httpPorts().api() : operations.http()).orElseThrow();
  }

  private int status(String route, String user) throws IOException {
    try (Socket socket = send(route, user)) {
      String line =
          new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8)).readLine();
      return Integer.parseInt(line.split(" ", -1)[1]);
    }
  }

  private String page(String path, String user) throws IOException {
    try (Socket socket = send("GET " + path, user)) {
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      assertThat(response).startsWith("HTTP/1.1 200");
      return response;
    }
  }

  /// The JDK's client cannot set the header `Host`.
  private Socket send(String route, String user) throws IOException {
    String parameters =
        "?service=shop&table=orders&key=YWJj&id=1&first=1&last=1&limit=1&revision=0";
    String credentials = Base64.getEncoder().encodeToString((user + ":password").getBytes(UTF_8));
    String request =
        String.join(
            "\r\n",
            route + (route.contains("/ui/") ? parameters : "") + " HTTP/1.1",
            "Host: " + host + (user.isEmpty() ? "" : "\r\nAuthorization: Basic " + credentials),
            "X-Dengine-Console: 1",
            "Content-Type: application/json",
            "Content-Length: 0",
            "Connection: close\r\n\r\n");
    URI address = URI.create("//" + port().address());
    Socket socket = sockets.createSocket(address.getHost(), address.getPort());
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(request.getBytes(UTF_8));
    return socket;
  }

  private void start(ServerConfigBuilder config) {
    engine = EmbeddedEngine.builder(config.build()).service(SHOP).start();
    engine.waitReady(Duration.ofMinutes(1));
    engine.service(SHOP).submit(new Order(), Duration.ofMinutes(1));
  }

  private void addUsers() {
    Auth auth = engine.admin().auth();
    List.of("guest", "monitor", "admin")
        .forEach(user -> auth.addUser(user, "password".toCharArray()));
    List.of("monitor", "admin").forEach(name -> auth.grant(name, name));
    auth.enable();
  }

  private ServerConfigBuilder config() {
    return ServerConfig.builder()
        .set("cluster.db_root_dir", directory.resolve("data").toString())
        .set("cluster.listen_address", "127.0.0.1:0")
        .set("monitoring.http_address", "127.0.0.1:0")
        .set("monitoring.console_keys", "true")
        .set("monitoring.service_tools", "true")
        .set("monitoring.service_api", "true");
  }

  private ServerConfigBuilder withTls() throws Exception {
    CertificateAuthority ca = CertificateAuthority.create("ca", Duration.ofDays(1));
    ca.own().write(directory.resolve("ca.crt"), directory.resolve("ca.key"));
    ca.node("node", List.of("127.0.0.1"), NodeTls.PEER_NAME, Duration.ofDays(1))
        .write(directory.resolve("node.crt"), directory.resolve("node.key"));
    KeyStore trusted = KeyStore.getInstance("JKS");
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", ca.own().certificate());
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    sockets = tls.getSocketFactory();
    return config()
        .set("security.tls.mode", "require")
        .set("security.tls.authority", directory.resolve("ca.crt").toString())
        .set("security.tls.certificate", directory.resolve("node.crt").toString())
        .set("security.tls.key", directory.resolve("node.key").toString());
  }
}
