package dengine.etcd.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dengine.api.Auth;
import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.QuotaExceededException;
import dengine.api.RangeQuery;
import dengine.api.Role;
import dengine.embedded.EmbeddedEngine;
import dengine.embedded.EngineConfig;
import dengine.etcd.EtcdServer;
import dengine.kv.Limits;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// What applications without gRPC, such as Patroni, rely on.
@Timeout(60)
final class JsonGatewayTest {

  @TempDir Path directory;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private EmbeddedEngine engine;
  private EtcdServer server;

  @BeforeEach
  void start() {
    engine = EmbeddedEngine.start(directory);
    server = EtcdServer.start(engine, "127.0.0.1:0");
    var unused = engine.waitReady(Duration.ofSeconds(30));
  }

  @AfterEach
  void stop() {
    http.close();
    server.close();
    engine.close();
  }

  private HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + server.address() + path));
  }

  private HttpResponse<String> post(String path, String body)
      throws IOException, InterruptedException {
    return http.send(to(path).POST(BodyPublishers.ofString(body)).build(), BodyHandlers.ofString());
  }

  @Test
  void requestsAndResponsesAreJson() throws Exception {
    assertThat(post("/v3/kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}").statusCode())
        .isEqualTo(200);
    String found = post("/v3/kv/range", "{\"key\":\"Zm9v\"}").body();
    assertThat(found)
        .contains("\"kvs\":[{\"key\":\"Zm9v\"", "\"version\":\"1\"", "\"value\":\"YmFy\"");
    assertThat(http.send(to("/version").build(), BodyHandlers.ofString()).body())
        .contains("\"etcdserver\":\"3.");
  }

  @Test
  void statusReportsAVersionThatTheGoClientDoesNotRejectAsOld() throws Exception {
    String status = post("/v3/maintenance/status", "{}").body();

    assertThat(status).contains("\"version\":\"3.6.0\"");
  }

  @Test
  void versionAndHealthHaveTheFormatOfEtcd() throws Exception {
    assertThat(http.send(to("/version").build(), BodyHandlers.ofString()).body())
        .isEqualTo("{\"etcdserver\":\"3.6.0\",\"etcdcluster\":\"3.5.0\",\"storage\":\"3.5.0\"}");
    assertThat(http.send(to("/health").build(), BodyHandlers.ofString()).body())
        .isEqualTo("{\"health\":\"true\",\"reason\":\"\"}");
    assertThat(raw("GET /livez")).endsWith("\r\n\r\nok\n");
    assertThat(raw("GET /readyz?verbose&exclude=data_corruption&exclude=non_learner"))
        .endsWith("\r\n\r\n[+]serializable_read ok\n[+]linearizable_read ok\nok\n");
    assertThat(raw("GET /readyz/non_learner?verbose")).endsWith("\r\n\r\n[+]non_learner ok\nok\n");
    assertThat(raw("GET /livez/non_learner")).startsWith("HTTP/1.1 404");
    assertThat(raw("POST /health")).startsWith("HTTP/1.1 405").contains("allow: GET");
  }

  @Test
  void ordinaryHttpRequestsAreAccepted() throws Exception {
    assertThat(raw("OPTIONS *")).startsWith("HTTP/1.1 200");
    assertThat(raw("GET http://etcd:2379/version?" + "x".repeat(9000))).contains("etcdserver");
    assertThat(raw("GET /health?exclude=%zz")).startsWith("HTTP/1.1 400");
    assertThat(
            http.send(
                    to("/version").header("Baggage", "x".repeat(100_000)).build(),
                    BodyHandlers.discarding())
                .statusCode())
        .isEqualTo(200);
  }

  @Test
  void anErrorDoesNotEchoALargeRequest() throws Exception {
    HttpResponse<String> response =
        post("/v3/kv/range", "{\"limit\":\"" + "x".repeat(500_000) + "\"}");

    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(response.body()).contains("invalid JSON").hasSizeLessThan(4096);
  }

  @Test
  void aHugeLoginFailsWithoutWaitingForTheRules() throws Exception {
    String login = "{\"name\":\"ada\",\"password\":\"%s\"}";

    assertThat(post("/v3/auth/authenticate", login.formatted("short")).body())
        .contains("authentication is not enabled");
    assertThat(post("/v3/auth/authenticate", login.formatted("x".repeat(100_000))).body())
        .contains("invalid user ID or password");
  }

  @Test
  void aPasswordMayBeAsShortAsInEtcd() throws Exception {
    String user = "{\"name\":\"brief\",\"password\":\"%s\"}";

    assertThat(post("/v3/auth/user/add", user.formatted("123")).statusCode()).isEqualTo(200);
    assertThat(post("/v3/auth/user/changepw", user.formatted("x")).statusCode()).isEqualTo(200);
    assertThat(post("/v3/auth/user/changepw", user.formatted("")).body()).contains("1 to 1024");
  }

  @Test
  void aSnapshotFailsOnlyWhileAuthenticationIsEnabled() throws Exception {
    Auth auth = engine.admin().auth();
    auth.addUser("root", "correct horse".toCharArray());
    auth.grant("root", Role.ADMIN);
    auth.enable();
    String login = "{\"name\":\"root\",\"password\":\"correct horse\"}";
    String token =
        post("/v3/auth/authenticate", login).body().replaceFirst(".*\"token\":\"(.*?)\".*", "$1");
    var request = to("/v3/maintenance/snapshot").POST(BodyPublishers.ofString("{}"));

    var rejected =
        http.send(request.header("Authorization", token.strip()).build(), BodyHandlers.ofString());

    assertThat(rejected.body()).contains("dengine snapshot save").doesNotContain("blob");
    assertThat(rejected.statusCode()).isEqualTo(400);
    auth.disable();
    assertThat(post("/v3/maintenance/snapshot", "{}").body()).contains("blob");
  }

  @Test
  void serializableReadinessNeedsNeitherALeaderNorAVote() throws Exception {
    assertThat(raw("GET /readyz?serializable=true&verbose"))
        .endsWith("\r\n\r\n[+]data_corruption ok\n[+]serializable_read ok\nok\n");
  }

  private String raw(String methodAndTarget) throws IOException {
    URI target = URI.create("http://" + server.address());
    try (Socket socket = new Socket(target.getHost(), target.getPort())) {
      String request = methodAndTarget + " HTTP/1.0\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
  }

  @Test
  void aLockAndAWatchEndAtTheirDeadline() throws Exception {
    assertThat(post("/v3/lock/lock", "{\"name\":\"am9i\"}").statusCode()).isEqualTo(200);

    HttpResponse<String> lock = postWithin("200m", "/v3/lock/lock", "{\"name\":\"am9i\"}");
    HttpResponse<String> watch =
        postWithin("50m", "/v3/watch", "{\"create_request\":{\"key\":\"Zm9v\"}}");

    assertThat(lock.statusCode()).isEqualTo(504);
    assertThat(watch.body()).contains("context deadline exceeded");
    await().until(() -> engine.client().query(RangeQuery.of(KeyRange.prefix("job/"))).count() == 1);
    assertThat(postWithin("soon", "/v3/kv/range", "{}").body()).contains("invalid grpc-timeout");
  }

  private HttpResponse<String> postWithin(String timeout, String path, String body)
      throws IOException, InterruptedException {
    return http.send(
        to(path).header("Grpc-Timeout", timeout).POST(BodyPublishers.ofString(body)).build(),
        BodyHandlers.ofString());
  }

  @Test
  void aFullStoreRaisesAnAlarmUntilThereIsSpaceAgain() throws Exception {
    server.close();
    engine.close();
    engine =
        EmbeddedEngine.start(
            EngineConfig.of(directory).withLimits(Limits.DEFAULT.withMaxDataBytes(2 << 20)));
    server = EtcdServer.start(engine, "127.0.0.1:0");
    var unused = engine.waitReady(Duration.ofSeconds(30));
    Bytes value = Bytes.wrap(new byte[1_200_000]);
    engine.client().put(Bytes.of("a"), value);
    assertThat(post("/v3/maintenance/alarm", "{}").body()).doesNotContain("NOSPACE");

    assertThatThrownBy(() -> engine.client().put(Bytes.of("b"), value))
        .isInstanceOf(QuotaExceededException.class);

    assertThat(post("/v3/maintenance/alarm", "{}").body()).contains("NOSPACE");
    assertThat(post("/v3/maintenance/status", "{}").body()).contains("memberID:1 alarm:NOSPACE");
    assertThat(raw("GET /health?serializable=true")).contains("503", "ALARM NOSPACE");
    assertThat(raw("GET /health?exclude=NOSPACE")).startsWith("HTTP/1.1 200");
    assertThat(raw("GET /readyz")).startsWith("HTTP/1.1 200");
    engine.client().delete("a");
    await().until(() -> raw("GET /health").startsWith("HTTP/1.1 200"));
  }

  @Test
  void whatIsWrongIsSaid() throws Exception {
    HttpResponse<String> noKey = post("/v3/kv/range", "{}");
    assertThat(noKey.statusCode()).isEqualTo(400);
    assertThat(noKey.body())
        .contains("\"error\":\"etcdserver: key is not provided\"", "\"code\":3");
    assertThat(post("/v3/kv/range", "{\"key\":").statusCode()).isEqualTo(400);
    assertThat(post("/v3/nothing", "{}").statusCode()).isEqualTo(404);
  }

  @Test
  void requestsSentTogetherGetTheirResponsesInOrder() throws Exception {
    int number = 20;
    StringBuilder requests = new StringBuilder();
    for (int i = 0; i < number; i++) {
      String body = "{\"key\":\"Zm9v\",\"value\":\"YmFy\",\"prev_kv\":true}";
      requests
          .append("POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: ")
          .append(body.length())
          .append(i == number - 1 ? "\r\nConnection: close\r\n\r\n" : "\r\n\r\n")
          .append(body);
    }
    URI target = URI.create("http://" + server.address());
    try (Socket socket = new Socket(target.getHost(), target.getPort())) {
      socket.getOutputStream().write(requests.toString().getBytes(StandardCharsets.US_ASCII));
      String responses =
          new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);

      // Each has the version that the one before it wrote.
      List<String> versions =
          Pattern.compile("\"version\":\"([0-9]+)\"")
              .matcher(responses)
              .results()
              .map(found -> found.group(1))
              .toList();
      assertThat(versions)
          .isEqualTo(IntStream.range(1, number).mapToObj(Integer::toString).toList());
    }
  }

  @Test
  void watchesAreStreamsOfLines() throws Exception {
    HttpResponse<InputStream> watch =
        http.send(
            to("/v3/watch")
                .POST(BodyPublishers.ofString("{\"create_request\":{\"key\":\"Zm9v\"}}"))
                .build(),
            BodyHandlers.ofInputStream());
    try (Scanner lines = new Scanner(watch.body(), StandardCharsets.UTF_8)) {
      assertThat(lines.nextLine()).contains("\"created\":true");
      assertThat(post("/v3/kv/put", "{\"key\":\"Zm9v\",\"value\":\"YmFy\"}").statusCode())
          .isEqualTo(200);
      assertThat(lines.nextLine())
          .contains("{\"result\":", "\"events\":[{\"kv\":{\"key\":\"Zm9v\"");
    }
  }

  @Test
  void everyRequestOfAStreamGetsAResponse() throws Exception {
    assertThat(post("/v3/lease/keepalive", "{\"ID\":1}\n{\"ID\":2}\n").body().lines()).hasSize(2);
  }

  @Test
  void aRequestOfCountlessValuesIsNotParsed() throws Exception {
    assertThat(post("/v3/kv/txn", "{\"other\":[" + "{},".repeat(50_000) + "{}]}").body())
        .contains("request is too large");
  }

  @Test
  void aPageOfAnotherSiteCannotWrite() throws Exception {
    HttpRequest put =
        to("/v3/kv/put")
            .header("Sec-Fetch-Site", "cross-site")
            .POST(BodyPublishers.ofString("{\"key\":\"Zm9v\"}"))
            .build();

    assertThat(http.send(put, BodyHandlers.ofString()).statusCode()).isEqualTo(403);
  }

  @Test
  @Tag("slow")
  void aWatchThatIsFarBehindMissesNothing() throws Exception {
    assertThat(post("/v3/kv/put", "{\"key\":\"Zm9v\"}").statusCode()).isEqualTo(200);
    long from = engine.client().put("foo", "second");
    Bytes value = Bytes.of("v".repeat(40_000));
    IntStream.range(0, 200)
        .mapToObj(unused -> engine.client().async().put(Bytes.of("foo"), value))
        .toList()
        .forEach(CompletableFuture::join);
    String create = "{\"create_request\":{\"key\":\"Zm9v\",\"start_revision\":" + from + "}}";

    HttpResponse<Stream<String>> watch =
        http.send(
            to("/v3/watch").POST(BodyPublishers.ofString(create)).build(), BodyHandlers.ofLines());

    Pattern version = Pattern.compile("\"version\":\"([0-9]+)\"");
    try (Stream<String> lines = watch.body()) {
      assertThat(
              lines
                  .flatMap(line -> version.matcher(line).results())
                  .map(found -> Integer.valueOf(found.group(1)))
                  .takeWhile(seen -> seen < 202))
          .isEqualTo(IntStream.range(2, 202).boxed().toList());
    }
  }
}
