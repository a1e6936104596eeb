package dengine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dengine.api.PermissionDeniedException;
import dengine.cli.service.ShopNodes.Order;
import dengine.client.ReplicaClient;
import dengine.grpc.service.ReplicatedService;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The same permissions apply to the command line, Java callers and HTTP.
@Timeout(240)
final class ServiceAccessTest {
  private static final String TEA = "{\"item\":\"tea\",\"count\":1}";
  private static final String PASSWORD = "a long password";
  private static final String SHOP = "dengine:service/shop/";

  @TempDir Path directory;
  private ShopNodes nodes;

  @BeforeEach
  void start() throws IOException {
    Files.writeString(directory.resolve("password"), PASSWORD);
    nodes =
        new ShopNodes(directory, 1, "security.audit_file", directory.resolve("audit").toString());
    nodes.output(
        "role",
        "put",
        "buyer",
        "--write",
        SHOP + "commands/Order",
        "--write",
        SHOP + "commands/WhoAmI",
        "--read",
        SHOP + "queries/*");
    nodes.output("role", "put", "clerk", "--read-write", SHOP + "*");
    nodes.output("role", "put", "keys", "--read-write", "*");
    var auth = nodes.engines.get(1).admin().auth();
    Map.of("root", "admin", "ada", "buyer", "bob", "clerk", "eve", "keys")
        .forEach(
            (user, role) -> {
              auth.addUser(user, PASSWORD.toCharArray());
              auth.grant(user, role);
            });
    auth.enable();
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  @Tag("medium")
  void onlyAnAdministratorRemovesAConsumer() {
    assertThat(run("bob", "remove-consumer", "shop", "mail", "--accept-data-loss")).isEqualTo(3);
    assertThat(nodes.shell.err).contains("admin");

    assertThat(run("root", "remove-consumer", "shop", "mail", "--accept-data-loss")).isEqualTo(3);
    assertThat(nodes.shell.err).contains("no such consumer");
  }

  private int run(String user, String... command) {
    List<String> all = new ArrayList<>(List.of("service"));
    all.addAll(List.of(command));
    all.addAll(
        List.of("--user", user, "--password-file", directory.resolve("password").toString()));
    return nodes.run(all.toArray(String[]::new));
  }

  private void assertDenied(String user, String needed, String... command) {
    assertThat(run(user, command)).isNotZero();
    assertThat(nodes.shell.err).contains(needed);
  }

  private String call(String user, String path, String body, String key) {
    String basic =
        Base64.getEncoder()
            .encodeToString((user + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8));
    return nodes.call(1, path, body, "Authorization", "Basic " + basic, "Idempotency-Key", key);
  }

  @Test
  @Tag("medium")
  void eachPartNeedsItsPermission() {
    assertThat(run("ada", "submit", "shop", "Order", TEA)).as(nodes.shell.err).isZero();
    assertThat(run("ada", "list")).isZero();
    assertThat(nodes.shell.out).contains("Order").doesNotContain("Crash", "orders");
    assertDenied("ada", SHOP + "commands/Crash", "submit", "shop", "Crash");
    assertDenied("ada", SHOP + "events", "events", "shop", "--after", "0");
    assertDenied("ada", SHOP + "tables/orders", "rows", "shop", "orders");
    assertDenied("ada", SHOP + "timers", "timers", "shop");
    assertDenied("eve", SHOP + "queries/Count", "query", "shop", "Count");
    assertThat(run("bob", "rows", "shop", "orders")).isZero();
    assertDenied("ada", SHOP + "tables/orders", "export", "shop", "orders");
    assertDenied("eve", SHOP + "tables/*", "export", "shop");
    assertThat(run("ada", "export", "shop")).isZero();
    assertThat(nodes.shell.out).isEmpty();
    assertThat(nodes.shell.err).contains("you may not read: orders", "0 rows at revision");
    assertThat(run("bob", "export", "shop")).isZero();
    assertThat(nodes.shell.out).contains("tea");
    assertDenied("bob", "admin", "pause", "shop");
    assertDenied("bob", "admin", "resume", "shop");
    assertDenied("bob", "role admin", "cancel-timer", "shop", "a");
    assertDenied("root", "no failed timer", "cancel-timer", "shop", "a");

    assertThat(nodes.call(1, "queries/Count", "{}")).startsWith("401");
    assertThat(call("ada", "queries/Asker", "{}", "k")).isEqualTo("200 \"ada\"");
    assertThat(call("ada", "commands/Crash", "{}", "k")).startsWith("403");
    assertThat(call("ada", "events", null, "k")).startsWith("403");
    ShopNodes.eventually(
        () ->
            assertThat(Files.readAllLines(directory.resolve("audit")))
                .anyMatch(line -> line.matches(".*ada.*events.*PermissionDenied.*"))
                .anyMatch(line -> line.matches(".*root.*Intervene.*")));
  }

  @Test
  void aNameWithEscapesIsNoWayAroundAPermission() {
    try (var client = client("bob")) {
      assertThatThrownBy(() -> client.submitJson("{\"\\u0043rash\":{}}", ""))
          .isInstanceOf(PermissionDeniedException.class);
    }
  }

  private ReplicaClient<Void> client(String user) {
    return ReplicaClient.builder(nodes.endpoints())
        .user(user, PASSWORD.toCharArray())
        .deadline(ShopNodes.LONG)
        .connect();
  }

  @Test
  void aStoredResultBelongsToItsUser() {
    assertThat(call("ada", "commands/WhoAmI", "{}", "k")).isEqualTo("200 \"ada\"");
    assertThat(call("bob", "commands/WhoAmI", "{}", "k")).isEqualTo("200 \"bob\"");
    assertThat(call("ada", "commands/Order", TEA, "order")).isEqualTo("200 1");
    try (var client = client("ada")) {
      assertThat(client.submitOnce("order", new Order("tea", 1, Optional.empty()))).isOne();
    }

    var service = nodes.engines.get(1).remoteServices().getFirst();
    var ticket = new ReplicatedService.Ticket(7, 1, 1, service.appliedIndex());
    byte[] command = "{\"WhoAmI\":{}}".getBytes(StandardCharsets.UTF_8);
    for (String user : List.of("ada", "bob")) {
      assertThat(service.submit(command, ticket, user, "", ShopNodes.LONG).join().text())
          .contains(user);
    }
  }

  @Test
  void aRoleForAServiceThatDoesNotRunIsStoredWithAWarning() {
    assertThat(putRole("dengine:service/shpo/commands/Order")).contains("shpo", "[shop]");
    assertThat(putRole("dengine:service/shop")).contains("[shop]");
    for (String key : List.of(SHOP + "events", SHOP + "*", "dengine:service/*", "*", "/app/*")) {
      assertThat(putRole(key)).as(key).isEmpty();
    }
  }

  /// Returns the warnings.
  private String putRole(String key) {
    String password = directory.resolve("password").toString();
    assertThat(
            nodes.output(
                "role", "put", "new", "--read", key, "--user", "root", "--password-file", password))
        .contains("role new permits");
    return nodes.shell.err;
  }
}
