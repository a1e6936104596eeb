package dengine.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.DEngineException;
import dengine.api.Permission;
import dengine.api.Permission.Access;
import dengine.api.PermissionDeniedException;
import dengine.api.ReadPolicy;
import dengine.api.Role;
import dengine.api.Scan;
import dengine.api.User;
import dengine.api.Watch;
import dengine.api.WatchEvent;
import dengine.cli.context.GrpcConnector;
import dengine.cli.context.NodeReport;
import dengine.client.GrpcClient;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import dengine.server.config.ServerConfigBuilder;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Users of a server, as their clients meet it.
@Timeout(120)
final class UsersTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final char[] SECRET = "correct horse".toCharArray();

  @TempDir Path directory;
  private StandaloneEngine server;
  private GrpcClient root;

  @BeforeEach
  void start() {
    server = open();
    Auth auth = server.engine().admin().auth();
    auth.addUser("root", SECRET);
    auth.grant("root", Role.ADMIN);
    auth.enable();
    root = client("root", SECRET);
  }

  private StandaloneEngine open() {
    return open(ServerConfig.builder());
  }

  private StandaloneEngine open(ServerConfigBuilder config) {
    StandaloneEngine opened = StandaloneEngine.start(config(config).build());
    opened.engine().waitReady(LONG);
    return opened;
  }

  private ServerConfigBuilder config(ServerConfigBuilder config) {
    return config
        .set("cluster.db_root_dir", directory.resolve("data").toString())
        .set("cluster.listen_address", "127.0.0.1:0")
        .set("monitoring.http_address", "127.0.0.1:0");
  }

  private GrpcClient client(String user, char[] password) {
    return GrpcClient.builder(server.address())
        .user(user, password)
        .deadline(Duration.ofSeconds(30))
        .connect();
  }

  @AfterEach
  void stop() {
    root.close();
    server.close();
  }

  @Test
  void anExportWarnsThatItLacksTheUsers() {
    Shell shell = new Shell();
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_PASSWORD", new String(SECRET));

    assertThat(shell.run("export", "--user=root", "-e", server.address())).isZero();
    assertThat(shell.err).contains("leaves out all users", "dengine snapshot save");

    root.admin().auth().disable();
    assertThat(shell.run("export", "-t1m", "-e", server.address())).isZero();
    assertThat(shell.err).doesNotContain("warning");
  }

  @Test
  void userMayDoWhatTheRolePermitsAndNothingElse() {
    Auth auth = root.admin().auth();
    auth.putRole(
        new Role(
            "reader",
            List.of(
                Permission.prefix(Access.READ, "/app/"),
                Permission.key(Access.READ_WRITE, "/app/lock"))));
    auth.addUser("ada", SECRET);
    auth.grant("ada", "reader");
    root.put("/app/a", "1");
    root.put("/other", "2");

    try (GrpcClient ada = client("ada", SECRET)) {
      assertThat(ada.get("/app/a")).isPresent();
      assertThat(ada.scan(Scan.prefix("/app/")).entries()).hasSize(1);
      assertThat(ada.putIfAbsent("/app/lock", "mine").succeeded()).isTrue();
      assertDenied(() -> ada.put("/app/a", "3"), "user ada may not write /app/a");
      assertDenied(() -> ada.get("/other"), "user ada may not read /other");
      assertDenied(
          () -> ada.get(Bytes.of("/other"), ReadPolicy.EVENTUAL), "user ada may not read /other");
      assertDenied(
          () -> ada.scan(Scan.prefix("/")), "user ada may not read all keys that start with");
      assertDenied(() -> ada.watch("/other"), "user ada may not read /other");
      assertDenied(
          () -> ada.admin().createSnapshot(),
          "user ada may not take a snapshot, which requires the role backup or admin");
      assertDenied(
          () -> ada.admin().auth().grant("ada", Role.ADMIN),
          "user ada may not administer the cluster");
    }
    assertThat(auth.users())
        .containsExactly(
            new User("ada", List.of("reader"), true), new User("root", List.of(Role.ADMIN), true));
  }

  @Test
  void watchEndsWhenItsPermissionIsRevoked() {
    Auth auth = root.admin().auth();
    auth.putRole(new Role("reader", List.of(Permission.prefix(Access.READ, "/app/"))));
    auth.addUser("ada", SECRET);
    auth.grant("ada", "reader");

    try (GrpcClient ada = client("ada", SECRET);
        Watch watch = ada.watchPrefix("/app/")) {
      root.put("/app/a", "1");
      assertThat(watch.next()).isInstanceOf(WatchEvent.Put.class);
      auth.revoke("ada", "reader");
      root.put("/app/a", "2");

      WatchEvent last = watch.next();
      assertThat(last).isInstanceOf(WatchEvent.Canceled.class);
      assertThat(((WatchEvent.Canceled) last).reason()).isEqualTo(WatchEvent.Reason.FORBIDDEN);
    }
  }

  @Test
  void watchContinuesWhenItsUserAuthenticatesLater() {
    Auth auth = server.engine().admin().auth();
    auth.disable();
    try (GrpcClient early = client("root", SECRET);
        Watch watch = early.watch("k")) {
      auth.enable();
      root.put("k", "1");
      assertThat(watch.next()).isInstanceOf(WatchEvent.Put.class);
      auth.setPassword("root", Optional.of(SECRET));
      early.put("k", "2");
      assertThat(watch.next()).isInstanceOf(WatchEvent.Put.class);
    }
  }

  @Test
  void administratorKeepsAccessAfterEnablingUsersAndChangingTheirOwnPassword() {
    Auth auth = server.engine().admin().auth();
    auth.disable();
    try (GrpcClient operator = client("root", SECRET)) {
      operator.admin().auth().enable();
      operator.admin().auth().addUser("ada", SECRET);
      operator.admin().auth().setPassword("root", Optional.of(SECRET));
      operator.admin().auth().grant("ada", Role.MONITOR);
      assertThat(auth.users()).hasSize(2);
    }
  }

  @Test
  void nobodyGetsInWithoutTheRightPassword() {
    try (GrpcClient nobody = GrpcClient.builder(server.address()).deadline(LONG).connect();
        GrpcClient wrong = client("root", "battery staple".toCharArray());
        GrpcClient unknown = client("eve", SECRET)) {
      assertDenied(() -> nobody.get("k"), "authenticate first");
      assertDenied(() -> nobody.admin().members(), "authenticate first");
      assertDenied(() -> wrong.get("k"), "wrong user or password");
      assertDenied(() -> wrong.admin().members(), "wrong user or password");
      assertDenied(() -> unknown.get("k"), "wrong user or password");
    }
  }

  @Test
  @Tag("slow")
  void clientRecoversWhenItsUserIsGrantedAccess() {
    try (GrpcClient ada = client("ada", SECRET)) {
      assertDenied(() -> ada.get("k"), "wrong user or password");
      root.admin().auth().addUser("ada", SECRET);
      root.admin().auth().grant("ada", Role.ADMIN);
      await().ignoreException(PermissionDeniedException.class).until(() -> ada.put("k", "v") > 0);
    }
  }

  @Test
  void rulesSurviveARestart() {
    server.close();
    server = open();

    assertThat(server.engine().admin().auth().isEnabled()).isTrue();
    try (GrpcClient again = client("root", SECRET)) {
      assertThat(again.put("k", "v")).isPositive();
      again.admin().auth().setPassword("root", Optional.of("another secret".toCharArray()));
      assertDenied(() -> again.put("k", "w"), "wrong user or password");
    }
  }

  @Test
  void commandsManageUsersAndSayWhatTheyDid() throws Exception {
    Path password = Files.writeString(directory.resolve("password"), "correct horse\n");
    Shell shell = new Shell();
    shell.connector = new GrpcConnector();
    shell.environment.put("DENGINE_ENDPOINTS", server.address());
    assertThat(shell.run("get", "k")).isEqualTo(3);
    assertThat(shell.err).contains("rejected: authenticate first");

    shell.environment.put("DENGINE_USER", "root");
    shell.environment.put("DENGINE_PASSWORD_FILE", password.toString());
    says(shell, "user ada added", "user", "add", "ada", "--new-password-file", password.toString());
    says(shell, "role app permits: ", "role", "put", "app", "--read", "/app/*");
    says(shell, "permits: read /café/*", "role", "put", "é\u202e", "--read", "/café/*");
    says(shell, "é\\u202e  read /café/*", "role", "list");
    says(shell, "permits: write [a, m)", "role", "put", "app", "--range", "write", "a", "m");
    says(shell, "write [a, m)", "role", "list");
    assertThat(shell.run("role", "put", "app", "--range", "read", "m", "a")).isEqualTo(2);
    says(shell, "user ada has the role app", "user", "grant", "ada", "app");
    says(shell, "ada   app    password", "user", "list");
    says(shell, "no longer has the role app", "user", "revoke", "ada", "app");
    says(shell, "no longer has a password", "user", "password", "ada", "--no-password");
    says(shell, "role app removed", "role", "remove", "app");
    says(shell, "user ada removed", "user", "remove", "ada");
    says(shell, "authentication is disabled", "auth", "disable");
    says(shell, "disabled", "auth", "status");
    says(shell, "authentication is enabled", "auth", "enable");
    says(shell, "leader", "status");
  }

  private static void says(Shell shell, String what, String... command) {
    assertThat(shell.run(command)).as(shell.err).isZero();
    assertThat(shell.out).contains(what);
  }

  /// One of three, whose state in memory is older than its users until it has found the others.
  @Test
  void nodeThatHasNotCaughtUpServesNobody() throws Exception {
    root.put("k", "v");
    server.close();
    server =
        StandaloneEngine.start(
            config(ServerConfig.builder())
                .set("cluster.initial_cluster", "1=127.0.0.1:1,2=127.0.0.1:2,3=127.0.0.1:3")
                .set(
                    "cluster.cluster_id",
                    Long.toHexString(server.engine().config().effectiveClusterId()))
                .build());

    try (GrpcClient nobody = client("", new char[0])) {
      assertThat(server.engine().admin()).isNotNull();
      await()
          .untilAsserted(
              () ->
                  assertThatExceptionOfType(DEngineException.class)
                      .isThrownBy(
                          () ->
                              nobody
                                  .withDeadline(Duration.ofMillis(300))
                                  .get(Bytes.of("k"), ReadPolicy.EVENTUAL))
                      .satisfies(
                          e ->
                              assertThat(e.getMessage())
                                  .containsAnyOf("starting", "authenticate first")));
    }
    // An operator has to see why there is no leader.
    assertThat(new GrpcConnector().status(List.of(server.address()), LONG))
        .singleElement()
        .isInstanceOf(NodeReport.Reachable.class);
  }

  @Test
  void clientsThatWereConnectedBeforeContinueAsTheirUsers() {
    Auth auth = server.engine().admin().auth();
    auth.disable();
    try (GrpcClient early = client("root", SECRET)) {
      early.put("k", "1");
      auth.enable();
      assertThat(early.put("k", "2")).isPositive();
      auth.setPassword("root", Optional.of(SECRET));
      assertThat(early.put("k", "3")).isPositive();
    }
  }

  @Test
  void whoeverLostThePasswordGetsBackInByTheConfiguration() throws Exception {
    server.close();
    Path file = Files.writeString(directory.resolve("administrator"), "rescue\r\na new secret\r\n");
    server = open(ServerConfig.builder().set("security.administrator_file", file.toString()));

    Auth auth = server.engine().admin().auth();

    await()
        .until(
            () ->
                auth.users().stream()
                    .anyMatch(user -> user.equals(new User("rescue", List.of(Role.ADMIN), true))));
    try (GrpcClient rescue = client("rescue", "a new secret".toCharArray())) {
      assertThat(rescue.admin().auth().users()).hasSize(2);
    }
  }

  @Test
  void metricsAreForMonitorsAndHealthForAll() throws Exception {
    Auth auth = root.admin().auth();
    auth.addUser("ada", SECRET);
    auth.addUser("prometheus", SECRET);
    auth.grant("prometheus", Role.MONITOR);

    try (HttpClient http = HttpClient.newHttpClient()) {
      assertThat(status(http, "/readyz", "")).isEqualTo(200);
      assertThat(status(http, "/metrics", "")).isEqualTo(401);
      assertThat(status(http, "/metrics", "ada:correct horse")).isEqualTo(401);
      assertThat(status(http, "/metrics", "prometheus:wrong")).isEqualTo(401);
      assertThat(status(http, "/metrics", "prometheus:correct horse")).isEqualTo(200);
      auth.revoke("prometheus", Role.MONITOR);
      assertThat(status(http, "/metrics", "prometheus:correct horse")).isEqualTo(401);
    }
  }

  private int status(HttpClient http, String path, String login) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + server.httpAddress().orElseThrow() + path));
    if (!login.isEmpty()) {
      request.header(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)));
    }
    return http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  private static void assertDenied(Runnable call, String why) {
    assertThatExceptionOfType(PermissionDeniedException.class)
        .isThrownBy(call::run)
        .withMessageContaining(why);
  }
}
