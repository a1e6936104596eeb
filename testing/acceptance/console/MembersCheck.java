import dengine.chaos.browser.Browser;
import dengine.fixtures.TestPorts;
import dengine.fixtures.process.ChildProcess;
import dengine.fixtures.process.Launcher;
import dengine.server.StandaloneEngine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Watches the overview of three servers. The first one leads, takes the backups, and is a process
/// that can be killed.
record MembersCheck(Visit visit, Browser browser, StandaloneEngine second, StandaloneEngine third) {

  private static final String ELECTION_TIMEOUT = "raft.election.election_timeout_min";

  static void run(Visit visit) throws Exception {
    String address = TestPorts.address();
    Path backups = Files.createDirectories(visit.directory().resolve("backups"));
    try (ChildProcess first = startFirst(visit, address, backups);
        var second = join(visit, 2, address);
        var third = join(visit, 3, address)) {
      var check = new MembersCheck(visit, visit.browser(), second, third);
      check.open(second);
      check.aDeletedBackupIsAWarning(backups);
      check.aKilledLeaderHasAnUnknownLag(first);
      check.aStoppedNodeThatTakesBackupsIsAWarning();
      check.aConsoleThatNeverSawANodeSaysThatItIsDown();
    }
  }

  private static ChildProcess startFirst(Visit visit, String address, Path backups)
      throws Exception {
    List<String> command = new ArrayList<>(List.of(visit.launcher(), "server"));
    Stream.of(
            "cluster.db_root_dir=" + visit.directory().resolve("n1"),
            "cluster.listen_address=" + address,
            "backup.directory=" + backups,
            ELECTION_TIMEOUT + "=3s")
        .forEach(setting -> command.add("--set=" + setting));
    Path log = visit.directory().resolve("n1.log");
    ChildProcess first = Launcher.program(command).logTo(log).start();
    Browser.awaitLine(log, "(event=backup-saved)");
    return first;
  }

  private static StandaloneEngine join(Visit visit, int id, String first) {
    var config =
        visit
            .config("n" + id)
            .set("cluster.node_id", String.valueOf(id))
            .set("cluster.join", first)
            .set(ELECTION_TIMEOUT, "3s");
    StandaloneEngine server = StandaloneEngine.start(config.build());
    server.engine().waitReady(Browser.TIMEOUT);
    return server;
  }

  private void open(StandaloneEngine server) throws Exception {
    browser.open("http://" + server.httpAddress().orElseThrow() + "/");
  }

  private void aDeletedBackupIsAWarning(Path backups) throws Exception {
    visit.seesCell("1", "State", "scheduled");
    browser.lacks("#banner p", "");

    try (var files = Files.newDirectoryStream(backups, "*.snap")) {
      for (Path file : files) {
        Files.delete(file);
      }
    }

    browser.sees("#banner", "deleted or moved");
    visit.seesCell("1", "State", "failing");
  }

  private void aKilledLeaderHasAnUnknownLag(ChildProcess first) throws Exception {
    browser.sees("main", "tolerates 1 more failure");
    visit.command(second.address(), "transfer", "1"); // in case a slow machine has moved it
    visit.seesCell("1", "Role", "leader");

    first.kill();

    browser.await("/node [23] is the leader/.test(document.body.innerText)");
    visit.seesCell("1", "Lag", "^unknown$");
    visit.seesCell("2", "Lag", "^0$");
    visit.seesCell("3", "Lag", "^0$");
    String status = visit.command(second.address(), "status");
    if (!Pattern.compile("(?s)unreachable .*\\)( +-){4} +\\? .*node 1 does not respond")
        .matcher(status)
        .find()) {
      throw new AssertionError("expected an unknown lag and a warning in:\n" + status);
    }
  }

  private void aStoppedNodeThatTakesBackupsIsAWarning() throws Exception {
    browser.sees("#banner", "node 1 is down");
    browser.sees("#banner", "node 1 takes backups, but does not respond");
    visit.seesCell("1", "Details", "until it stopped responding");
    browser.emulate(1100, 900, "light");
    visit.screenshot("member-down-whole");
    visit.capture("member-down");
  }

  /// For this node, the cluster looks like one without backups.
  private void aConsoleThatNeverSawANodeSaysThatItIsDown() throws Exception {
    open(third);
    visit.seesCell("1", "Details", "may be one that takes backups");
    for (String section : List.of("Keys", "Leases", "Locks", "Access")) {
      browser.click("header a", section);
      browser.sees("#banner", "node 1 is down");
      browser.sees("#banner", "tolerates no further failure");
      browser.lacks("#banner", "Backup");
    }
    browser.click("#banner a", "Show the members");
    visit.seesCell("1", "Role", "cannot be reached");
  }
}
