import dengine.api.Operation;
import dengine.api.Permission;
import dengine.api.Role;
import dengine.api.Scan;
import dengine.api.Transaction;
import dengine.chaos.browser.Browser;
import dengine.recipes.DistributedLock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Edits keys that others change too, and moves between views.
record EditingCheck(Visit visit, Browser browser, SingleNode node) {

  static void run(Visit visit) throws Exception {
    try (var node = new SingleNode(visit)) {
      visit.browser().open(SampleCluster.url("root", node.server));
      visit.browser().sees("h1", "Overview");
      var check = new EditingCheck(visit, visit.browser(), node);
      check.aConflictStaysUntilTheUserDecides();
      check.deleteWorksAfterAConflict();
      check.aHeldLockCanBeOverwrittenAndDeleted();
      check.aKeyThatKeepsChangingCanBeOverwrittenAndDeleted();
      check.backRestoresTheScrollPosition();
      check.backClosesADialogButKeepsADraft();
      check.similarKeysLookDifferent();
      check.namesAndPermissionsAreReadable();
      try (var proxy = new ConsoleProxy(node.server.httpAddress().orElseThrow())) {
        visit.browser().open(proxy.url("root"));
        visit.browser().sees("h1", "Overview");
        check.aDialogStaysWhileItsRequestIsInFlight(proxy);
        check.aLostResponseIsNoConflict(proxy);
      }
    }
  }

  private void open(String value) throws Exception {
    node.client.put("rate", value);
    visit.go("/key?key=rate");
    browser.sees("main pre", value);
  }

  private void aConflictStaysUntilTheUserDecides() throws Exception {
    open("first");
    visit.edit("mine");
    node.client.put("rate", "theirs");

    browser.press("Ctrl+Enter");
    browser.sees("dialog pre", "theirs");
    browser.sees("dialog .error", "was not applied");
    browser.press("Ctrl+Enter", "Enter", "Ctrl+Enter");
    browser.lacks("form[aria-busy]", "");
    browser.sees("dialog pre", "theirs");
    Visit.expect("theirs", node.stored("rate"));
    visit.capture("conflict");

    node.client.put("rate", "newer");
    browser.activate("Overwrite");
    browser.sees("dialog pre", "newer");
    browser.press("Enter", "Ctrl+Enter");
    browser.lacks("form[aria-busy]", "");
    Visit.expect("newer", node.stored("rate"));

    node.client.delete("rate");
    browser.activate("Overwrite");
    browser.activate("Create again");
    browser.sees("main pre", "mine");
  }

  private void deleteWorksAfterAConflict() throws Exception {
    open("first");
    node.client.put("rate", "theirs");
    browser.activate("Delete");
    browser.activate("Delete key");
    browser.sees("dialog pre", "theirs");
    browser.press("Escape");
    browser.sees("main pre", "theirs");

    node.client.put("rate", "newer");
    browser.activate("Delete");
    browser.activate("Delete key");
    browser.sees("dialog pre", "newer");
    Visit.expect("newer", node.stored("rate"));
    visit.capture("delete-conflict");
    browser.activate("Delete anyway");
    browser.sees("h1", "Keys");
    Visit.expect(Optional.empty(), node.client.get("rate"));
  }

  private void aHeldLockCanBeOverwrittenAndDeleted() throws Exception {
    var lock = DistributedLock.of(node.client, "job").withTimeToLive(Duration.ofSeconds(6));
    try (var _ = lock.lock()) {
      visit.go("/locks");
      browser.click("td a", "job");
      visit.edit("mine");
      awaitRenewal();
      browser.press("Ctrl+Enter");
      browser.sees("button", "Overwrite");
      awaitRenewal();
      browser.activate("Overwrite");
      browser.sees("main pre", "mine");

      browser.activate("Delete");
      awaitRenewal();
      browser.activate("Delete key");
      browser.sees("button", "Delete anyway");
      awaitRenewal();
      browser.activate("Delete anyway");
      browser.sees("#toast", "Key deleted");
      Visit.expect(Optional.empty(), lock.holder());
    }
  }

  private void awaitRenewal() throws Exception {
    Callable<Long> revision =
        () -> node.client.scan(Scan.prefix("/locks/job/")).entries().getFirst().modRevision();
    long before = revision.call();
    Visit.expect(true, Browser.eventually(() -> revision.call() > before));
  }

  private void aKeyThatKeepsChangingCanBeOverwrittenAndDeleted() throws Exception {
    open("beat 1");
    visit.edit("mine");
    node.client.put("rate", "beat 2");
    browser.press("Ctrl+Enter");
    browser.sees("dialog pre", "beat 2");
    node.client.put("rate", "beat 3");
    browser.activate("Overwrite even if it changes again");
    browser.sees("main pre", "mine");

    node.client.put("rate", "beat 4");
    browser.activate("Delete");
    browser.activate("Delete key");
    browser.sees("dialog pre", "beat 4");
    node.client.delete("rate");
    node.client.put("rate", "created again");
    browser.activate("Delete anyway");
    browser.sees("dialog pre", "created again");
    node.client.put("rate", "beat 5");
    browser.activate("Delete anyway");
    browser.sees("h1", "Keys");
    Visit.expect(Optional.empty(), node.client.get("rate"));
  }

  private void aDialogStaysWhileItsRequestIsInFlight(ConsoleProxy proxy) throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    proxy.fault = path -> !path.equals("/ui/delete") || release.await(2, TimeUnit.MINUTES);
    open("first");
    browser.activate("Delete");
    browser.press("Ctrl+Enter");

    browser.sees("button:disabled", "Cancel");
    browser.press("Escape", "Escape", "Escape");
    browser.evaluate(
        "new Promise(done => { addEventListener('popstate', () => done(), {once: true});"
            + " history.back(); })");
    visit.screenshot("in-flight");
    browser.sees("dialog[open]", "Delete this key?");

    release.countDown();
    browser.sees("#toast", "Key deleted");
    Visit.expect(Optional.empty(), node.client.get("rate"));
  }

  private void aLostResponseIsNoConflict(ConsoleProxy proxy) throws Exception {
    visit.go("/keys");
    browser.activate("New key");
    browser.type("lost");
    submitTwice(proxy, "The key already has this value");
    browser.sees("h1", "lost");

    visit.edit("mine");
    submitTwice(proxy, "The key already has this value");
    browser.sees("main pre", "mine");

    visit.edit("again");
    submitAndLoseTheResponse(proxy);
    browser.click("button:enabled", "Cancel");
    browser.sees("main pre", "again");

    browser.activate("Delete");
    submitTwice(proxy, "The key is already deleted");
  }

  private void submitAndLoseTheResponse(ConsoleProxy proxy) throws Exception {
    proxy.losesResponses = true;
    browser.press("Ctrl+Enter");
    browser.sees("dialog .error", "may or may not have been applied");
    proxy.losesResponses = false;
  }

  private void submitTwice(ConsoleProxy proxy, String outcome) throws Exception {
    submitAndLoseTheResponse(proxy);
    browser.press("Ctrl+Enter");
    browser.lacks("dialog", "");
    browser.sees("#toast", outcome);
  }

  private void similarKeysLookDifferent() throws Exception {
    Map<String, String> labels =
        Map.of(
            "ada", "ada",
            "ada ", "ada\\x20",
            "ada\\x20", "ada\\x5cx20",
            "ada\u00a0", "ada\\xc2\\xa0",
            "ada\u200b", "ada\\xe2\\x80\\x8b",
            "zo\u00eb", "zo\u00eb",
            "zoe\u0308", "zoe\\xcc\\x88");
    labels.keySet().forEach(name -> node.client.put("/users/" + name, ""));
    visit.go("/keys?prefix=/users/");
    visit.seesFirstColumn(labels.values());
  }

  private void backRestoresTheScrollPosition() throws Exception {
    node.client.commit(
        Transaction.of(
            IntStream.range(100, 200).mapToObj(i -> Operation.put("host-" + i, "up")).toList()));
    visit.go("/keys");
    browser.sees("td", "host-199");
    browser.await("(scrollTo(0, 2000), scrollY === 2000)");
    browser.click("td a", "host-150");
    browser.sees("h1", "host-150");

    browser.evaluate("history.back()");
    browser.await("scrollY === 2000");

    browser.click("td a", "host-150");
    browser.click(".crumbs a", "Keys");
    browser.sees("td", "host-199");
    Visit.expect("0", browser.evaluate("scrollY"));
  }

  private void backClosesADialogButKeepsADraft() throws Exception {
    browser.click("td a", "host-100");
    browser.activate("Delete");
    browser.evaluate("history.back()");
    browser.sees("h1", "Keys");
    browser.lacks("dialog", "");
    Visit.expect(List.of(), browser.questions);

    browser.click("td a", "host-100");
    visit.edit("draft");
    String isBack = "location.hash.endsWith('host-100')";
    browser.confirm(false);
    browser.evaluate("history.back()");
    Visit.expect(
        true, Browser.eventually(() -> browser.holds(isBack) && !browser.questions.isEmpty()));
    browser.sees("h1", "host-100");
    browser.await("document.querySelector('dialog textarea').value === 'draft'");

    browser.confirm(true);
    browser.evaluate("history.back()");
    browser.sees("h1", "Keys");
    browser.lacks("dialog", "");
    Visit.expect("up", node.stored("host-100"));
  }

  private void namesAndPermissionsAreReadable() throws Exception {
    String folder = "/café/";
    String longKey = folder + "0123456789abcdef".repeat(12);
    node.client.put(longKey, "1");
    List<Permission> permissions =
        List.of(
            Permission.prefix(Permission.Access.READ, folder),
            Permission.prefix(Permission.Access.READ, "team-a"));
    node.auth.putRole(new Role("night-shift-operators", permissions));
    List.of("team-alpha", "team-apps/web", "team-beta").forEach(key -> node.client.put(key, "1"));
    node.auth.grant("ada", "night-shift-operators");
    visit.go("/access");
    browser.sees("td", "read /café/*");
    visit.capture("access");
    visit.requireUnwrapped(".badge");

    visit.go("/key?key=/caf%c3%a9/none");
    browser.sees(".error", "/café/none");

    try (var proxy = new ConsoleProxy(node.server.httpAddress().orElseThrow())) {
      // The browser keeps the password of root for the node's own address.
      browser.open(proxy.url("ada") + "#/keys");
      browser.click("p a", "/café/*");
      browser.sees("td", "0123456789abcdef");
      visit.capture("long-key");
      browser.click("p a", "team-a*");
      browser.sees("h1", "team-a*");
      visit.seesFirstColumn(List.of("team-alpha", "team-apps/"));
      visit.go("/keys?prefix=/users/");
      browser.sees(".error", "may not read");
      browser.lacks("main", "No keys");
      visit.go("/key?key=/gr%c3%b6%c3%9fe");
      browser.sees("h2", "Access denied");
      browser.sees(".error", "/größe");
      visit.capture("denied");
    }
  }
}
