package dengine.raft.simulation;

import dengine.raft.Entry;
import dengine.raft.Position;
import dengine.raft.Ticket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The clients of a simulated cluster. They check that an acknowledged write is never lost, and
/// that a linearizable or lease read sees every write that was acknowledged before the read began.
final class SimulatedClients {

  record Write(long number) implements Ticket {}

  record Read(long number) implements Ticket {}

  record Transfer(long number) implements Ticket {}

  record Change(long number) implements Ticket {}

  private final SafetyChecker checker;
  private final Coverage coverage;
  private final Map<Ticket, Long> acknowledgedWhenAsked = new HashMap<>();
  private Runnable afterAcknowledgement = () -> {};
  private long acknowledged;
  private int writes;
  private long count;

  SimulatedClients(SafetyChecker checker, Coverage coverage) {
    this.checker = checker;
    this.coverage = coverage;
  }

  void afterAcknowledgement(Runnable action) {
    afterAcknowledgement = action;
  }

  Write write() {
    return new Write(count++);
  }

  Read read() {
    Read read = new Read(count++);
    acknowledgedWhenAsked.put(read, acknowledged);
    return read;
  }

  Transfer transfer() {
    return new Transfer(count++);
  }

  Change change() {
    return new Change(count++);
  }

  /// Number of acknowledged writes.
  int writes() {
    return writes;
  }

  void acknowledged(int node, Position position) {
    List<Entry> committed = checker.committed();
    if (position.index() > committed.size()
        || !committed.get((int) position.index() - 1).position().equals(position)) {
      throw new SafetyChecker.Violation(
          "node " + node + " acknowledged " + position + ", not committed");
    }
    acknowledged = Math.max(acknowledged, position.index());
    writes++;
    coverage.count("write acknowledged");
    afterAcknowledgement.run();
  }

  void readServed(SimulatedNode node, Ticket ticket) {
    coverage.count("linearizable read");
    sees(node, acknowledgedWhenAsked.remove(ticket), "linearizable read");
  }

  /// The node may serve the read as soon as it has applied this index, so that must be enough.
  void readIndexArrived(SimulatedNode node, Ticket ticket, long index) {
    coverage.count("follower read");
    long least = acknowledgedWhenAsked.remove(ticket);
    if (index < least) {
      throw new SafetyChecker.Violation(
          "stale follower read on node " + node.id() + ": waits for " + index + " of " + least);
    }
  }

  void leaseRead(SimulatedNode node) {
    coverage.count("lease read");
    sees(node, acknowledged, "lease read");
  }

  private static void sees(SimulatedNode node, long least, String what) {
    int applied = node.applied().size();
    if (applied < least) {
      throw new SafetyChecker.Violation(
          "stale " + what + " on node " + node.id() + ": sees " + applied + " of " + least);
    }
  }
}
