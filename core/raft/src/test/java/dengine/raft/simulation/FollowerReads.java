package dengine.raft.simulation;

import dengine.raft.Event;
import dengine.raft.Message;
import dengine.raft.RoleChange;
import dengine.raft.Ticket;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// The requests for a read index that one process sends and receives (rules R7 and R8).
///
/// It is less careful than the engine, so that safety rests on the core alone: it asks any node,
/// and does not compare its term again after the read.
public final class FollowerReads {

  /// A peer's request, as a host passes it to the core.
  public record Request(int from, long term, long call) implements Ticket {
    @Override
    public int requesterIn(long leadersTerm) {
      return leadersTerm == term ? from : 0;
    }
  }

  private final SimulatedHost host;
  private final SimulatedNetwork network;
  private final FollowerReadBug bug;
  private final TreeMap<Long, List<Ticket>> open = new TreeMap<>();
  private long lastCall;

  /// The term in which each peer last sent a heartbeat, for an injected bug.
  private final TreeMap<Integer, Long> ledIn = new TreeMap<>();

  /// The term in which each peer last handed its leadership to this node, for an injected bug.
  private final TreeMap<Integer, Long> handedOverIn = new TreeMap<>();

  FollowerReads(SimulatedHost host, SimulatedNetwork network, FollowerReadBug bug) {
    this.host = host;
    this.network = network;
    this.bug = bug;
    this.lastCall = bug == FollowerReadBug.IDS_REPEAT_AFTER_A_RESTART ? 0 : host.clock();
  }

  void ask(int leader, Ticket read) {
    if (bug == FollowerReadBug.READS_JOIN_AN_OPEN_REQUEST && open.containsKey(lastCall)) {
      open.get(lastCall).add(read);
      return;
    }
    open.put(++lastCall, new ArrayList<>(List.of(read)));
    send(leader, new Message.Forward.AskReadIndex(termStatedTo(leader), lastCall, 0));
  }

  private long termStatedTo(int leader) {
    long term = role().term();
    return switch (bug) {
      case A_PEER_STATES_THE_LEADERS_TERM -> ledIn.getOrDefault(leader, term);
      case A_TRANSFER_TARGET_STATES_ITS_OLD_TERM -> handedOverIn.getOrDefault(leader, term);
      default -> term;
    };
  }

  /// Sees every message that the host takes.
  void receive(int from, Message message) {
    switch (message) {
      case Message.Forward.AskReadIndex ask -> onRequest(new Request(from, ask.term(), ask.call()));
      case Message.Forward.ReadIndex response -> onResponse(response);
      case Message.Heartbeat heartbeat -> ledIn.put(from, heartbeat.term());
      case Message.CampaignNow transfer -> handedOverIn.put(from, transfer.term());
      default -> {}
    }
  }

  private void onRequest(Request request) {
    if (host.isLeader() && bug.skipsTheRound(host.node(), request)) {
      respond(request, host.node().raft().commit());
    } else {
      host.on(new Event.ReadAsked(List.of(request)));
    }
  }

  private void onResponse(Message.Forward.ReadIndex response) {
    boolean isMistaken =
        bug == FollowerReadBug.A_DUPLICATE_CONFIRMS_A_LATER_REQUEST
            && !open.containsKey(response.call());
    List<Ticket> reads = open.remove(isMistaken ? lastCall : response.call());
    if (reads != null) {
      host.serveOnFollower(reads, response.index());
    }
  }

  void respond(Request request, long index) {
    send(request.from, new Message.Forward.ReadIndex(role().term(), request.call, index));
  }

  private RoleChange role() {
    return host.node().raft().roleChange();
  }

  private void send(int to, Message message) {
    network.send(host.node().id(), to, message);
  }
}
