import dengine.api.Bytes;
import dengine.api.Client;
import dengine.api.LeaseRequest;
import dengine.api.ReadPolicy;
import dengine.api.TimeToLive;
import dengine.api.Transaction;
import dengine.chaos.browser.Browser;
import dengine.client.GrpcClient;
import dengine.recipes.DistributedLock;
import dengine.recipes.LeaderElection;
import dengine.server.StandaloneEngine;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Browses and edits the keys of the [SampleCluster].
final class KeysCheck {

  static final String MARKUP = "<script>document.title = 'replaced'</script><img src=x>";

  private final Visit visit;
  private final Browser browser;
  private final SampleCluster cluster;
  private final Client client;

  private KeysCheck(Visit visit, SampleCluster cluster) {
    this.visit = visit;
    this.browser = visit.browser();
    this.cluster = cluster;
    this.client = cluster.client;
  }

  static void run(Visit visit) throws Exception {
    try (var cluster = new SampleCluster(visit)) {
      new KeysCheck(visit, cluster).run();
    }
  }

  private void run() throws Exception {
    browser.open(SampleCluster.url("root", cluster.leader));
    chartsFollowTheLoad();
    browser.open(SampleCluster.url("root", cluster.followers.getFirst()));
    treeCountsPagesAndSearches();
    keyShowsJsonAndHistory();
    deletedKeyShowsItsHistory();
    keyboardCreatesEditsAndDeletes();
    editKeepsEveryByte();
    locksLeasesAndUsersAreListed();
    browser.open(SampleCluster.url("ada", cluster.followers.getLast()));
    limitedUserSeesOwnPrefixes();
    bannerReportsProblems();
  }

  private void chartsFollowTheLoad() throws Exception {
    String drawn =
        "[...document.querySelectorAll('figure')].filter(chart => /Peak"
            + " [0.]*[1-9]/.test(chart.innerText) &&"
            + " /(L.*){6}/.test(chart.querySelector('path').getAttribute('d'))).length";
    try (Client remote =
        GrpcClient.builder(cluster.leader.address())
            .user("root", SampleCluster.PASSWORD.toCharArray())
            .connect()) {
      Visit.expect(
          true,
          Browser.eventually(
              () -> {
                remote.withDeadline(Browser.TIMEOUT).put("heartbeat", "1");
                return browser.evaluate(drawn).equals("4");
              }));
    }
    visit.capture("overview");
  }

  private void treeCountsPagesAndSearches() throws Exception {
    browser.activate("Keys");
    browser.sees("td", "100,000");
    browser.press("ArrowDown");
    client.put("/app/rate", "5");
    browser.sees("td", "/app/");
    browser.sees("a:focus", "/fleet/");
    browser.press("Enter");
    browser.click("a", "Next");
    browser.sees("tr:first-child", "rack-1100/");
    visit.capture("tree");
    browser.click("a", "Previous");
    browser.sees("tr:last-child", "rack-1099/");

    browser.press("/");
    browser.type("1999/HOST-19");
    browser.press("Enter");
    browser.sees("main", "10 shown of 100,000 keys");
    browser.lacks("main", "hidden");
    browser.press("ArrowDown", "ArrowDown", "ArrowDown", "ArrowUp", "Enter");
    browser.sees("h1", "host-191");
    browser.sees("pre", "hidden");

    go("%2Ffleet%2Frack-1500%2F"); // a link with only a prefix
    browser.sees("h1", "rack-1500/");
  }

  private void keyShowsJsonAndHistory() throws Exception {
    client.put("/app/config", MARKUP);
    for (int i = 2; i <= 13; i++) {
      client.put(
          "/app/config",
          "{\"id\":9007199254740993,\"zones\":[\"a, \\\"b\"],\"replicas\":" + i + "}");
    }
    go("/key?key=/app/config");
    browser.sees("pre", "{\n  \"id\": 9007199254740993,\n  \"zones\": [\n    \"a, \\\"b\"\n  ],");
    visit.capture("key");
    browser.click("button", "Older versions");
    browser.click("summary", "Version 1 at");
    browser.sees("details pre", MARKUP);
  }

  private void deletedKeyShowsItsHistory() throws Exception {
    client.put("/app/limit", "before the deletion");
    client.delete("/app/limit");
    go("/keys?prefix=/app/&search=limit");
    browser.click("p a", "/app/limit");
    browser.click("summary", "deleted or expired");
    browser.sees("details pre", "before the deletion");
    browser.lacks("button", "Edit");
    visit.capture("deleted-key");

    client.put("/app/limit", "created again");
    go("/key?key=/app/limit");
    browser.sees("pre", "created again");
    browser.click("summary", "deleted or expired");
    browser.sees("details pre", "before the deletion");
  }

  private void keyboardCreatesEditsAndDeletes() throws Exception {
    String name = "größe & 100% #1?+";
    go("/keys?prefix=/app/");
    browser.activate("New key");
    browser.type(name);
    browser.press("Tab");
    browser.type("one");
    browser.press("Ctrl+Enter");
    browser.sees("main pre", "one");
    visit.edit("two");
    browser.activate("Save");
    browser.sees("main pre", "two");
    Visit.expect("two", stored("/app/" + name));

    browser.activate("Delete");
    browser.press("Escape");
    browser.lacks("dialog", "");
    browser.sees("button:focus", "Delete");
    browser.press("Enter");
    browser.activate("Delete key");
    browser.sees("h1", "/app/");
    Visit.expect(Optional.empty(), client.get("/app/" + name));
  }

  private void editKeepsEveryByte() throws Exception {
    Bytes binary = Bytes.of((byte) 0xff, (byte) 0, (byte) 0xfb);
    for (Bytes value :
        List.of(
            binary,
            Bytes.EMPTY,
            Bytes.of("\ufeffa\r\nb\r\n"),
            Bytes.of("\na\r\nb\r"),
            Bytes.of("\nline".repeat(3000)))) {
      client.put(binary, value);
      long version = client.get(binary).orElseThrow().version();
      go("/key?key=%ff%00%fb");
      browser.sees("dl > :first-child dd", String.valueOf(version));
      browser.click("button", "Edit");
      browser.click("button", "Save");
      browser.sees("dl > :first-child dd", String.valueOf(version + 1));
      Visit.expect(value, client.get(binary).orElseThrow().value());
    }
  }

  private void locksLeasesAndUsersAreListed() throws Exception {
    Duration ttl = Duration.ofHours(1);
    DistributedLock lock = DistributedLock.of(client, "<b>migration</b>").withTimeToLive(ttl);
    try (var _ = lock.lock();
        var _ = LeaderElection.of(client, "scheduler").withTimeToLive(ttl).campaign("a")) {
      Thread.startVirtualThread(() -> lock.lock().close());
      go("/locks");
      for (String text :
          List.of(
              "<b>migration</b>",
              "holder",
              "waiting, #1",
              "scheduler",
              ProcessHandle.current().pid() + "@")) {
        browser.sees("td", text);
      }
      visit.capture("locks");
    }
    client.async().lease(new LeaseRequest.Grant(Long.MAX_VALUE - 1, ttl)).get();
    client.put("/workers/7", "busy", TimeToLive.of(Long.MAX_VALUE - 1));
    go("/leases");
    browser.click("td a", "7ffffffffffffffe");
    browser.sees("dd", "1 h");
    visit.capture("lease");
    browser.click("td a", "/workers/7");
    browser.sees("dd", "In ");
    browser.sees("dd a", "7ffffffffffffffe");
    go("/access");
    browser.sees("td", "read /app/*");
  }

  private void limitedUserSeesOwnPrefixes() throws Exception {
    browser.sees("#user", "ada · read-only");
    go("/keys");
    browser.sees("td", "/app/");
    browser.lacks("main", "/fleet/");
    browser.lacks("button", "New key");
    browser.click("p a", "/app/*");
    browser.click("td a", "rate");
    browser.sees("main", "needs read and write permission");
    browser.lacks("button", "Edit");
  }

  private void bannerReportsProblems() throws Exception {
    go("/keys");
    browser.lacks("#banner p", "");
    // A replica that really differs may be repaired between two polls, so the alarm is injected.
    browser.evaluate(
        """
        const text = Response.prototype.text;
        Response.prototype.text = async function () {
          return (await text.call(this)).replace('"alarms":[]', '"alarms":["node 2 has diverged"]');
        }\
        """);
    browser.sees("#banner", "A replica differs: node 2 has diverged");
    browser.evaluate("Response.prototype.text = text");
    browser.lacks("#banner p", "");

    for (int i = 0; cluster.leader.engine().node().capacity().percent() < 90; i++) {
      client.compact(client.put("/filler/" + i, "x".repeat(1 << 20)));
    }
    browser.sees("#banner", "Quota nearly full");
    cluster.followers.getFirst().close();
    browser.sees("#banner", "node 2 is down");
    browser.sees("#banner", "tolerates no further failure");
    cluster.leader.close();
    browser.sees("#banner", "nodes 1, 2 are down");
    browser.lacks("#banner", "tolerates");
    browser.sees("#banner", "No leader");
    browser.click("td a", "/app/");
    browser.sees("td", "rate");
    visit.capture("banner");
  }

  /// Opens a view once every node has applied all writes so far.
  private void go(String hash) throws Exception {
    long revision = client.commit(Transaction.of()).revision();
    for (StandaloneEngine node : cluster.nodes) {
      node.engine()
          .client()
          .withDeadline(Browser.TIMEOUT)
          .atLeast(revision)
          .get("heartbeat", ReadPolicy.EVENTUAL);
    }
    visit.go(hash);
  }

  private String stored(String key) {
    return client.get(key).orElseThrow().text();
  }
}
