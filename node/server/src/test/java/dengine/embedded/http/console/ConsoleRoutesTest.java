package dengine.embedded.http.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.KeyRange;
import dengine.api.LeaseRequest;
import dengine.api.Operation;
import dengine.api.Permission;
import dengine.api.Role;
import dengine.api.Scan;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.server.StandaloneEngine;
import dengine.server.config.ServerConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The console's routes on a server with users. `testing/acceptance/console/check` covers the
/// browser's side.
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ConsoleRoutesTest {

  private static final String CONSOLE = "X-Dengine-Console";
  private static final Duration HOUR = Duration.ofHours(1);

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private StandaloneEngine server;
  private Client client;
  private Auth auth;

  @BeforeAll
  void start(@TempDir Path directory) {
    server =
        StandaloneEngine.start(
            ServerConfig.builder()
                .set("cluster.db_root_dir", directory.toString())
                .set("cluster.listen_address", "127.0.0.1:0")
                .set("monitoring.http_address", "127.0.0.1:0")
                .set("monitoring.console_keys", "true")
                .build());
    server.engine().waitReady(Duration.ofSeconds(60));
    client = server.engine().client().withDeadline(Duration.ofSeconds(60));
    auth = server.engine().admin().auth();
    auth.putRole(new Role("other", List.of()));
    auth.putRole(
        new Role(
            "app",
            List.of(
                Permission.prefix(Permission.Access.READ, "/app/"),
                Permission.prefix(Permission.Access.READ_WRITE, "/app/own/"),
                Permission.prefix(Permission.Access.WRITE, "/inbox/"),
                Permission.prefix(Permission.Access.READ, "/locks/open/"),
                Permission.key(Permission.Access.READ, "/locks/partial/waiter"),
                Permission.key(Permission.Access.READ, "/mixed/a"),
                new Permission(Permission.Access.READ, KeyRange.of("/mixed/c", "/mixed/e")),
                new Permission(Permission.Access.READ, KeyRange.of("/mixed/d", "/mixed/f")))));
    Map.of("root", "admin", "ada", "app")
        .forEach(
            (user, role) -> {
              auth.addUser(user, "password".toCharArray());
              auth.grant(user, role);
            });
  }

  @BeforeEach
  void reset() {
    auth.enable();
    client.deleteRange(KeyRange.all());
  }

  @AfterAll
  void stop() {
    server.close();
    http.close();
  }

  @Test
  void limitedUserListsCountsAndFindsOnlyReadableKeys() throws Exception {
    putAll("/app/a", "/app/own/b", "/inbox/x", "/secret/x");
    "abcdef".chars().forEach(letter -> putAll("/mixed/" + (char) letter));

    JsonObject root = get("ada", "tree");

    assertThat(keys(root)).containsExactly("/app/", "/mixed/");
    assertThat(column(root, "rows", "count")).containsExactly("2", "4");
    assertThat(root.get("total").getAsInt()).isEqualTo(6);
    assertThat(keys(get("ada", "tree?search=" + wire("X"))))
        .containsExactly("/mixed/a", "/mixed/c", "/mixed/d", "/mixed/e");
    assertThat(keys(get("ada", "tree?prefix=" + wire("/app/empty/")))).isEmpty();
    assertThat(status(request("ada", "tree?prefix=" + wire("/secret/")))).isEqualTo(403);
    assertThat(column(get("ada", "members"), "readable", "name"))
        .contains("/app/*")
        .doesNotContain("/inbox/*");
    assertThat(status(request("ada", "key?key=" + wire("/secret/x")))).isEqualTo(403);
    assertThat(status(request("ada", "history?key=" + wire("/secret/x")))).isEqualTo(403);
  }

  @Test
  void pagesHaveEveryRowOnceAndNoValues() throws Exception {
    List<String> all =
        IntStream.range(100, 220).mapToObj(i -> "k" + i + "/".repeat(i % 2)).toList();
    client.commit(Transaction.of(all.stream().map(key -> Operation.put(key, "hidden")).toList()));

    for (String route : List.of("tree?search=", "tree?search=" + wire("k"))) {
      JsonObject first = get("root", route);
      JsonObject last = get("root", route + "&from=" + first.get("next").getAsString());

      assertThat(keys(first)).isEqualTo(all.subList(0, KeyTree.PAGE_ROWS));
      assertThat(keys(last)).isEqualTo(all.subList(KeyTree.PAGE_ROWS, all.size()));
      assertThat(last.has("next")).isFalse();
      assertThat(first.toString()).doesNotContain("hidden", wire("hidden"));
    }
  }

  @Test
  void historyEndsAtTheCreationOrTheCompaction() throws Exception {
    putAll("k");
    long second = client.put("k", "two");
    putAll("k");
    String route = "history?key=" + wire("k");
    assertThat(column(get("root", route), "versions", "version")).containsExactly("3", "2", "1");

    client.compact(second);

    assertThat(column(get("root", route), "versions", "version")).containsExactly("3", "2");
    assertThat(get("root", route).has("compacted")).isTrue();
    assertThat(get("root", route).get("oldestRevision").getAsLong()).isEqualTo(second);
  }

  @Test
  void historyOfADeletedKeyHasEveryVersionAcrossRecreations() throws Exception {
    String key = "/app/recreated";
    List<String> written = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      client.put(key, "v" + i);
      written.addFirst(wire("v" + i));
      if (i % 3 == 0 && i > 20) {
        client.delete(key);
        client.put(key + "x".repeat(i), "a neighbor");
      }
    }

    assertThat(pastValues(key)).isEqualTo(written);
    assertThat(pastValues("/app/never")).isEmpty();
  }

  @Test
  void historyHasExpiredVersions() throws Exception {
    String key = "/app/expired";
    client.put(key, "brief", Duration.ofMillis(50));
    await().until(() -> client.get(key).isEmpty());
    client.put(key, "second");
    client.commit(Transaction.of(Operation.delete(KeyRange.prefix(key))));

    assertThat(pastValues(key)).containsExactly(wire("second"), wire("brief"));
  }

  @Test
  void deletedValueIsShownUntilItsDeletionIsCompacted() throws Exception {
    client.put("/app/old", "precious");
    client.compact(client.put("/secret/old", ""));
    client.deleteRange(KeyRange.all());

    assertThat(pastValues("/app/old")).containsExactly(wire("precious"));
    assertThat(status(request("ada", "history?key=" + wire("/secret/old")))).isEqualTo(403);

    client.compact(client.put("other", ""));

    assertThat(pastValues("/app/old")).isEmpty();
  }

  /// Opens every version on every page of a key's history.
  private List<String> pastValues(String key) throws Exception {
    String query = "?key=" + wire(key) + "&revision=";
    List<String> values = new ArrayList<>();
    for (JsonElement next = new JsonPrimitive(0); next != null; ) {
      JsonObject page = get("ada", "history" + query + next);
      assertThat(page.getAsJsonArray("versions")).hasSizeLessThanOrEqualTo(10);
      for (String revision : column(page, "versions", "readAt")) {
        values.add(get("ada", "key" + query + revision).get("value").getAsString());
      }
      next = page.get("next");
    }
    return values;
  }

  @Test
  void writesNeedPermissionAndTheCurrentRevisionAndAreAudited() throws Exception {
    String key = "/app/own/k";
    long stale = client.put(key, "first");
    long current = client.put(key, "second");
    List<String> lines = new CopyOnWriteArrayList<>();
    Logger audit = Logger.getLogger("dengine.audit");
    audit.setLevel(Level.ALL);
    audit.setFilter(line -> !lines.add(line.getMessage()));
    try {
      assertThat(status(write("put", key, 0, "mine"))).isEqualTo(409);
      assertThat(status(write("put", key, stale, "mine"))).isEqualTo(409);
      assertThat(status(write("delete", key, stale, ""))).isEqualTo(409);
      assertThat(status(write("put", "/app/k", 0, "mine"))).isEqualTo(403);
      assertThat(status(write("delete", key, current, ""))).isEqualTo(200);
    } finally {
      audit.setLevel(null);
      audit.setFilter(null);
    }

    assertThat(client.scan(Scan.prefix("")).entries()).isEmpty();
    assertThat(lines)
        .noneMatch(line -> line.contains("mine"))
        .contains(
            "user=ada from=127.0.0.1 call=console-put what=\"/app/own/k\" result=Conflict",
            "user=ada from=127.0.0.1 call=console-put what=\"/app/k\" result=PermissionDenied",
            "user=ada from=127.0.0.1 call=console-delete what=\"/app/own/k\" result=ok");
  }

  @Test
  void writesFromOtherSitesAreRejected() throws Exception {
    HttpRequest.Builder put = write("put", "/app/own/k", 0, "v");
    String own = "http://" + server.httpAddress().orElseThrow();

    assertThat(status(HttpRequest.newBuilder(put.build(), (name, _) -> !name.equals(CONSOLE))))
        .isEqualTo(403);
    assertThat(status(put.copy().header("Sec-Fetch-Site", "cross-site"))).isEqualTo(403);
    assertThat(status(put.copy().header("Sec-Fetch-Site", "same-site"))).isEqualTo(403);
    assertThat(status(put.copy().header("Origin", "null"))).isEqualTo(403);
    assertThat(status(put.copy().header("Origin", own + "0"))).isEqualTo(403);
    assertThat(status(put.copy().GET())).isEqualTo(405);
    assertThat(status(put.copy().method("OPTIONS", HttpRequest.BodyPublishers.noBody())))
        .isEqualTo(405);
    assertThat(status(put.header("Origin", own))).isEqualTo(200);
  }

  @Test
  void consoleIsReadOnlyWithoutAuthentication() throws Exception {
    auth.disable();

    assertThat(status(write("put", "/app/own/k", 0, "v"))).isEqualTo(403);
    assertThat(get("root", "members").get("writes").getAsBoolean()).isFalse();
  }

  @Test
  void editKeepsTheLeaseOrTtl() throws Exception {
    var _ = client.async().lease(new LeaseRequest.Grant(Long.MAX_VALUE - 1, HOUR)).get();
    Duration lease = TimeToLive.of(Long.MAX_VALUE - 1);
    client.put("/secret/leased", "", lease);
    long leased = client.put("/app/own/leased", "", lease);
    long timed = client.put("/app/own/timed", "", HOUR);

    assertThat(status(write("put", "/app/own/leased", leased, "new"))).isEqualTo(200);
    assertThat(status(write("put", "/app/own/timed", timed, "new"))).isEqualTo(200);

    assertThat(get("ada", "key?key=" + wire("/app/own/timed")).get("ttlMillis").getAsLong())
        .isBetween(HOUR.toMillis() / 2, HOUR.toMillis());
    assertThat(get("ada", "lease?id=7ffffffffffffffe").getAsJsonArray("keys"))
        .containsExactly(new JsonPrimitive(wire("/app/own/leased")));
  }

  @Test
  void longestKeyAndLargeValueAreStoredAndOversizedValueIsRejected() throws Exception {
    String key = "/app/own/" + "k".repeat(4087);
    String value = "v".repeat(1 << 20);

    assertThat(status(write("put", key, 0, value + value))).isEqualTo(400);
    assertThat(status(write("put", key, 0, value))).isEqualTo(200);

    assertThat(get("ada", "key?key=" + wire(key)).get("value").getAsString())
        .isEqualTo(wire(value));
  }

  @Test
  void lockIsListedOnlyIfAllOfItsKeysAreReadable() throws Exception {
    putAll("/locks/open/z", "/locks/open/a", "/locks/partial/holder", "/locks/partial/waiter");

    assertThat(column(get("ada", "locks").getAsJsonObject("locks"), "contenders", "key"))
        .containsExactly(wire("/locks/open/z"), wire("/locks/open/a"));
    assertThat(column(get("root", "locks").getAsJsonObject("locks"), "contenders", "position"))
        .containsExactly("0", "1", "0", "1");
  }

  @Test
  void limitedUserSeesNeitherOtherAccountsNorLatencies() throws Exception {
    assertThat(column(get("root", "access"), "users", "name")).containsExactly("ada", "root");
    assertThat(column(get("ada", "access"), "users", "name")).containsExactly("ada");
    assertThat(column(get("ada", "access"), "roles", "name")).containsExactly("app");
    assertThat(get("root", "members").has("syncTime")).isTrue();
    assertThat(get("ada", "members").has("syncTime")).isFalse();
  }

  @Test
  void malformedParametersAreRejected() throws Exception {
    for (String route : List.of("tree?from=*", "key?key=aw&revision=-1", "lease?id=xyz")) {
      assertThat(status(request("root", route))).as(route).isEqualTo(400);
    }
    assertThat(status(request("root", "key?key=")))
        .as("the key of the access rules")
        .isEqualTo(404);
  }

  private void putAll(String... keys) {
    Stream.of(keys).forEach(key -> client.put(key, "value"));
  }

  private static String wire(String text) {
    return Wire.encode(Bytes.of(text));
  }

  private static List<String> keys(JsonObject page) {
    return column(page, "rows", "key").stream()
        .map(key -> Bytes.wrap(Base64.getUrlDecoder().decode(key)).text())
        .toList();
  }

  private static List<String> column(JsonObject json, String rows, String name) {
    return json.getAsJsonArray(rows).asList().stream()
        .map(row -> row.getAsJsonObject().get(name).getAsString())
        .toList();
  }

  private JsonObject get(String user, String route) throws Exception {
    var response = http.send(request(user, route).build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return JsonParser.parseString(response.body()).getAsJsonObject();
  }

  private int status(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
  }

  private HttpRequest.Builder write(String route, String key, long revision, String value) {
    return request("ada", route + "?key=" + wire(key) + "&revision=" + revision)
        .header(CONSOLE, "1")
        .POST(HttpRequest.BodyPublishers.ofString(value));
  }

  private HttpRequest.Builder request(String user, String route) {
    byte[] credentials = (user + ":password").getBytes(StandardCharsets.UTF_8);
    return HttpRequest.newBuilder(
            URI.create("http://" + server.httpAddress().orElseThrow() + "/ui/" + route))
        .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
  }
}
