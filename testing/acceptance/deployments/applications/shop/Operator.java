package shop;

import dengine.api.InvalidRequestException;
import dengine.api.QuotaExceededException;
import java.io.File;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/// Operates a cluster of the shop under load, and audits it after each step.
///
/// Arguments: the `dengine` command, the store, and the port before those of the nodes.
record Operator(Nodes nodes, Customers customers, String store) {

  public static void main(String[] arguments) {
    try (var nodes = new Nodes(arguments[0], arguments[1], Integer.parseInt(arguments[2]));
        var customers = new Customers()) {
      new Operator(nodes, customers, arguments[1]).run();
    }
  }

  private void run() {
    List<Integer> founders = List.of(1, 2, 3);
    for (int id : founders) {
      nodes.configure(id, "initial_cluster = \"" + nodes.members(founders) + '"');
      nodes.start(id, 1);
    }
    customers.connect(nodes.endpoints());
    step(
        "kills two leaders",
        false,
        () -> {
          killLeader(1);
          killLeader(1);
        });
    step("wipes the leader's disk", false, this::wipeLeader);
    step("deploys release 2, which adds indexes", true, this::deployLeaderLast);
    Nodes.require(knowsNewCommand(), "release 2 rejects its new command");
    step(
        "rolls back to release 1, which rewrites the new orders",
        false,
        () -> {
          deploy(1);
          customers.rewriteNotedOrders();
        });
    Nodes.require(!knowsNewCommand(), "release 1 accepts the new command");
    step("deploys release 3", true, () -> deploy(3));
    restore();
    step("kills a leader of the restored cluster", true, () -> killLeader(3));
    // Last, because old events give way to data, and the audit of a restore reads all of them.
    step("fills the quota", true, this::fillQuota);
    Nodes.require(customers.releases().equals(Set.of(1L, 2L, 3L)), "not all releases have led");
  }

  private void step(String what, boolean hasNotes, Runnable action) {
    customers.during(action);
    nodes.awaitAgreement();
    System.out.println("  " + store + ": " + what + "; " + customers.audit(hasNotes));
  }

  private void killLeader(int release) {
    int leader = nodes.awaitAgreement();
    nodes.stop(leader, true);
    nodes.start(leader, release);
  }

  private void wipeLeader() {
    int leader = nodes.awaitAgreement();
    nodes.stop(leader, true);
    Nodes.require(
        new File(nodes.directory(leader)).renameTo(new File(store + "-lost")),
        "cannot move the data away");
    nodes.configure(leader, "join = \"" + nodes.endpoints() + '"');
    nodes.start(leader, 1);
    nodes.awaitAgreement();
  }

  private void deploy(int release) {
    nodes.ids().forEach(id -> restart(id, release));
  }

  /// A leader that does not declare the indexes builds them, and then yields to the new majority.
  private void deployLeaderLast() {
    int leader = nodes.awaitAgreement();
    nodes.ids().stream().filter(id -> id != leader).forEach(id -> restart(id, 2));
    Nodes.await("a leader with release 2", () -> nodes.awaitAgreement() != leader);
    restart(leader, 2);
  }

  private void restart(int id, int release) {
    nodes.stop(id, false);
    nodes.start(id, release);
    nodes.awaitAgreement();
    Nodes.await("node " + id + " to be ready", () -> nodes.isReady(id));
  }

  private boolean knowsNewCommand() {
    try {
      return customers.client().submit(new Api.Greet()).equals("hello");
    } catch (InvalidRequestException unknown) {
      return false;
    }
  }

  /// A new leader of the full cluster must accept the command that frees space.
  private void fillQuota() {
    try {
      for (long id = 0; id < 1000; id++) {
        customers.client().submit(new Api.Stock(id));
      }
      throw new AssertionError("100 MB have fit into the quota");
    } catch (QuotaExceededException full) {
      killLeader(3);
      customers.client().submit(new Api.ClearStock());
    }
  }

  /// The backup is taken under load, so it has pending timers.
  private void restore() {
    String backup = store + ".snap";
    Set<Long> before = new HashSet<>();
    customers.during(
        () -> {
          before.addAll(customers.acknowledged());
          Nodes.await(
              "a backup",
              () ->
                  nodes
                      .dengine("snapshot", "save", backup, "--endpoints", nodes.endpoints())
                      .isPresent());
        });
    nodes.ids().forEach(id -> nodes.stop(id, true));
    List<Integer> ids = List.of(4, 5, 6);
    String members = nodes.members(ids);
    var restored =
        nodes.dengine("snapshot", "restore", backup, "--dir", nodes.directory(4), "--node-id", "4");
    Nodes.require(restored.isPresent(), "the backup could not be restored");
    for (int id : ids) {
      nodes.configure(id, "initial_cluster = \"" + members + '"');
      nodes.start(id, 3);
    }
    Nodes.await(
        "the resume",
        () ->
            nodes
                .dengine("service", "resume", "shop", "--endpoints", nodes.endpoints())
                .isPresent());
    customers.connect(nodes.endpoints());
    customers.forgetLost(before);
    System.out.println("  " + store + ": restores a backup; " + customers.audit(true));
  }
}
