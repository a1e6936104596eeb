package dengine.examples.http;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.fixtures.TestPorts;
import dengine.testkit.cluster.Cluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests three nodes from the point of view of a load balancer.
@Timeout(120)
final class HttpNodeTest {

  @TempDir Path directory;

  private final Map<Integer, URI> addresses = new TreeMap<>();
  private final Map<Integer, HttpNode> nodes = new TreeMap<>();
  private final HttpClient http =
      HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build();
  private final HttpClient straight = HttpClient.newHttpClient();
  private Cluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = Cluster.of(3).start(directory);
    for (int id = 1; id <= 3; id++) {
      addresses.put(id, URI.create("http://127.0.0.1:" + TestPorts.port()));
    }
  }

  private void serve(HttpNode.Follower follower) throws IOException {
    for (int id = 1; id <= 3; id++) {
      nodes.put(id, new HttpNode(cluster.engine(id), follower, addresses));
    }
  }

  @AfterEach
  void stop() {
    nodes.values().forEach(HttpNode::close);
    cluster.close();
  }

  private HttpResponse<String> fetch(int node, String path) {
    HttpRequest request = HttpRequest.newBuilder(addresses.get(node).resolve(path)).build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
  }

  private int get(int node, String path) {
    return fetch(node, path).statusCode();
  }

  private String read(int node, String key) {
    return fetch(node, "/kv/" + key).body();
  }

  private HttpResponse<String> put(HttpClient by, int node, String value)
      throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(addresses.get(node).resolve("/kv/k"))
            .PUT(HttpRequest.BodyPublishers.ofString(value))
            .build();
    return by.send(request, HttpResponse.BodyHandlers.ofString());
  }

  /// Where a load balancer would send writes: to the node that its last checks found primary.
  private int primary() {
    Cluster.await("a primary", () -> primaryNow().isPresent());
    return primaryNow().orElseGet(this::primary);
  }

  /// Others hear of a new leader a moment after it has begun to serve.
  private void awaitKnownEverywhere(int leader) {
    Cluster.await(
        "all nodes to know who leads",
        () ->
            nodes.keySet().stream()
                .allMatch(
                    node ->
                        cluster.engine(node).leader().filter(it -> it.id() == leader).isPresent()));
  }

  private Optional<Integer> primaryNow() {
    return nodes.keySet().stream().filter(node -> get(node, "/primary") == 200).findFirst();
  }

  @Test
  @Tag("slow")
  void loadBalancerFindsTheLeaderAfterFailover() throws Exception {
    serve(HttpNode.Follower.REJECTS);
    int first = primary();
    assertThat(get(first, "/replica")).isEqualTo(503);
    int other = first % 3 + 1;
    Cluster.await("another node to follow", () -> get(other, "/replica") == 200);
    assertThat(get(other, "/primary")).isEqualTo(503);
    assertThat(put(http, first, "1").statusCode()).isEqualTo(204);

    nodes.remove(first).close();
    cluster.crash(first);
    int second = primary();

    assertThat(put(http, second, "2").statusCode()).isEqualTo(204);
    int follower = 6 - first - second;
    Cluster.await("it to be everywhere", () -> read(follower, "k").equals("2"));
  }

  @Test
  void followerIdentifiesTheLeader() throws Exception {
    serve(HttpNode.Follower.REJECTS);
    int leader = primary();
    awaitKnownEverywhere(leader);
    HttpResponse<String> rejected = put(http, leader % 3 + 1, "1");

    assertThat(rejected.statusCode()).isEqualTo(503);
    assertThat(rejected.headers().firstValue("Leader")).contains(Integer.toString(leader));
    assertThat(get(leader, "/kv/k")).isEqualTo(404);
  }

  @Test
  void followerRedirectsToTheLeader() throws Exception {
    serve(HttpNode.Follower.REDIRECTS);
    int leader = primary();
    awaitKnownEverywhere(leader);
    int other = leader % 3 + 1;

    HttpResponse<String> redirect = put(straight, other, "1");
    assertThat(redirect.statusCode()).isEqualTo(307);
    assertThat(redirect.headers().firstValue("Location"))
        .contains(addresses.get(leader).resolve("/kv/k").toString());

    assertThat(put(http, other, "1").statusCode()).isEqualTo(204);
    assertThat(read(leader, "k")).isEqualTo("1");
  }

  @Test
  void oversizedAndInvalidRequestsAreRejected() throws Exception {
    serve(HttpNode.Follower.REJECTS);
    int leader = primary();

    assertThat(put(http, leader, "x".repeat(70_000)).statusCode()).isEqualTo(413);
    assertThat(get(leader, "/kv/")).isEqualTo(400);
    assertThat(get(leader, "/other")).isEqualTo(404);
  }
}
