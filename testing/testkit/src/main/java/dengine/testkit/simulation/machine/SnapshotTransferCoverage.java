package dengine.testkit.simulation.machine;

import dengine.engine.snapshot.SnapshotReceiver;
import dengine.raft.Message;
import dengine.raft.Position;
import dengine.testkit.simulation.scenario.Coverage;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Tracks snapshot transfers to count coverage events.
final class SnapshotTransferCoverage {

  /// The last request of a receiver.
  private record Asked(
      Position position,
      long fingerprint,
      int of,
      @Nullable NodeProcess sender,
      @Nullable NodeProcess receiver) {}

  private final Coverage coverage;
  private final Map<Integer, Asked> asked = new HashMap<>();

  SnapshotTransferCoverage(Coverage coverage) {
    this.coverage = coverage;
  }

  /// A node requests a chunk.
  void asks(SimulatedMachine node, int of, Message.Transfer.Ask ask) {
    SimulatedMachine other = node.cluster().machine(of);
    Asked next = new Asked(ask.position(), ask.fingerprint(), of, other.process(), node.process());
    Asked before = asked.put(node.id(), next);
    boolean same =
        before != null
            && before.position.equals(next.position)
            && before.fingerprint == next.fingerprint
            && ask.offset() > 0;
    if (same) {
      coverage.hitIf(before.of != of, "transfer continued by another sender");
      coverage.hitIf(
          before.of == of && before.sender != next.sender && next.sender != null,
          "transfer continued after a restart of the sender");
      coverage.hitIf(
          before.receiver != next.receiver, "transfer continued after a restart of the receiver");
    }
  }

  /// A node starts or resumes receiving.
  void begins(SimulatedMachine node, long received) {
    coverage.hit("snapshot asked for");
    coverage.hitIf(received > 0, "transfer resumed");
  }

  /// A node ends a transfer.
  void ends(Message.Transfer.End end) {
    coverage.hitIf(
        end.reason().startsWith(SnapshotReceiver.NO_ROOM), "snapshot rejected for lack of space");
    coverage.hitIf(
        end.reason().startsWith(SnapshotReceiver.OTHER_FORMAT), "format of parts rejected");
    coverage.hitIf(end.reason().startsWith(SnapshotReceiver.CORRUPT), "corrupt snapshot rejected");
  }

  /// A node has a snapshot.
  void arrived(SimulatedMachine node) {
    Optional<Asked> journey = Optional.ofNullable(asked.remove(node.id()));
    coverage.hit(journey.isPresent() ? "snapshot received" : "snapshot taken");
  }
}
