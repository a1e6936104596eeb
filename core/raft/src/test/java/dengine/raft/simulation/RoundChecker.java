package dengine.raft.simulation;

import dengine.raft.Effect;
import dengine.raft.Event;
import dengine.raft.Message;
import dengine.raft.Ticket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Checks that one node serves a read only after a response to a heartbeat that it sent after the
/// read had arrived (rule R2). Users would notice a violation only if the leader was deposed within
/// that one round trip, which few runs achieve.
final class RoundChecker {
  private final Map<Ticket, Long> arrived = new HashMap<>();
  private long confirmed = Long.MIN_VALUE;

  void see(SimulatedNode node, long clock, Event event, List<Effect> effects) {
    if (event instanceof Event.ReadAsked(List<Ticket> tickets)) {
      tickets.forEach(ticket -> arrived.putIfAbsent(ticket, clock));
    } else if (event instanceof Event.Received(int unusedFrom, Message.HeartbeatAck response)) {
      confirmed = Math.max(confirmed, response.sentAt());
    }
    for (Effect effect : effects) {
      if (effect instanceof Effect.ServeReads served) {
        boolean isAlone = node.raft().membership().voters().equals(List.of(node.id()));
        for (Ticket read : served.tickets()) {
          if (arrived.get(read) > confirmed && !isAlone && !isConfirmedByItsSender(node, read)) {
            throw new IllegalStateException(
                "R2: a read was served by a round that began before it");
          }
        }
      }
    }
  }

  /// The exception of rule R7.
  private static boolean isConfirmedByItsSender(SimulatedNode node, Ticket read) {
    return read instanceof FollowerReads.Request request
        && request.term() == node.raft().hardState().term()
        && SafetyChecker.isQuorum(
            node.raft().membership(), id -> id == node.id() || id == request.from());
  }
}
