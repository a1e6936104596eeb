package dengine.engine.loop;

import dengine.engine.Configuration;
import dengine.engine.Watching;
import dengine.engine.spi.Transport;
import dengine.raft.Effect;
import dengine.raft.Membership;
import dengine.raft.Message;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The members of the cluster, for any thread to read or to subscribe to. Only turns of the event
/// loop write it. It also gives the transport the addresses of the peers, and closes connections to
/// removed ones.
public final class MembershipView {

  private static final class LatestAddresses extends LinkedHashMap<Integer, String> {
    private static final long serialVersionUID = 1;
    private static final int MAX_ENTRIES = 256;

    @Override
    protected boolean removeEldestEntry(Map.Entry<Integer, String> eldest) {
      return size() > MAX_ENTRIES;
    }
  }

  private final int self;
  private final Transport transport;
  private final PublishedState<Configuration> committed;
  private volatile Configuration effective;

  // Owned by the event loop.
  private final Set<Integer> known = new TreeSet<>();

  /// The last known address of each member, including the most recently removed ones.
  private final Map<Integer, String> addresses = new LatestAddresses();

  private final List<Integer> leaving = new ArrayList<>();
  private @Nullable Membership bootstrapping;
  private boolean initialPeersConnected;

  /// @param effective the newest configuration in the log when the node starts
  /// @param committed the newest committed configuration then
  public MembershipView(
      int self,
      Configuration effective,
      Configuration committed,
      Transport transport,
      Executor carrier) {
    this.self = self;
    this.effective = effective;
    this.committed = new PublishedState<>(committed, carrier, 1);
    this.transport = transport;
  }

  /// The configuration that Raft uses: the newest in the log, committed or not (§6).
  public Configuration effective() {
    return effective;
  }

  /// The newest committed configuration. It cannot be rolled back.
  public Configuration committed() {
    return committed.current();
  }

  /// Whether the node knows that it is no longer a member.
  boolean isRemoved() {
    Membership last = committed().membership();
    return !last.equals(Membership.NONE) && !last.isMember(self);
  }

  /// Passes the current committed configuration to the callback, and then each new one, on tasks of
  /// their own.
  public Watching watch(Consumer<Configuration> callback) {
    return committed.watch(callback);
  }

  /// Gives the transport the peers that the node starts with. Only the first call does anything.
  void connectInitialPeers() {
    if (!initialPeersConnected) {
      initialPeersConnected = true;
      connect(effective.membership());
    }
  }

  /// Makes sure that the transport knows the receiver of a response. A node that is behind may use
  /// a configuration in which even its leader is not yet, or no longer, a member. It still responds
  /// to the leader, at the leader's last known address.
  void beforeSend(Effect.Send send) {
    boolean isResponse =
        switch (send.message()) {
          case Message.Vote unused -> true;
          case Message.Replicated unused -> true;
          case Message.Conflict unused -> true;
          case Message.HeartbeatAck unused -> true;
          case Message.Outdated unused -> true;
          case Message.Introduce unused -> true;
          case Message.Recognize unused -> true;
          case Message.NotMember unused -> true;
          case Message.Forward unused -> true;
          case Message.AskVote unused -> false;
          case Message.Replicate unused -> false;
          case Message.Heartbeat unused -> false;
          case Message.CampaignNow unused -> false;
          case Message.OfferSnapshot unused -> false;
          case Message.Transfer unused -> false;
        };
    String address = addresses.get(send.to());
    if (isResponse && address != null && known.add(send.to())) {
      transport.peer(send.to(), address);
    }
  }

  /// The log writer is storing these initial members.
  void beginBootstrap(Membership initialMembers) {
    bootstrapping = initialMembers;
    connect(initialMembers);
  }

  /// The initial members are stored durably.
  void finishBootstrap() {
    Membership initialMembers = bootstrapping;
    bootstrapping = null;
    if (initialMembers != null && committed().index() == 0) {
      effective = new Configuration(0, initialMembers, true);
      commit(effective);
    }
  }

  /// The core reported a new effective or committed configuration.
  void configured(Effect.Configured configured) {
    Configuration latest =
        new Configuration(configured.index(), configured.membership(), configured.committed());
    connect(latest.membership());
    if (latest.committed()) {
      commit(latest);
    } else {
      effective = latest;
    }
    if (committed().index() == effective.index()
        && committed().membership().equals(effective.membership())) {
      effective = committed();
    }
    noteRemoved();
  }

  /// Closes connections to removed members. Runs after the turn's messages have left: one of them
  /// may tell a member that it was removed.
  void disconnectRemoved() {
    for (int id : leaving) {
      if (!known.contains(id)) {
        transport.forget(id);
      }
    }
    leaving.clear();
  }

  private void commit(Configuration latest) {
    if (!latest.equals(committed())) {
      committed.publish(latest);
    }
  }

  private void connect(Membership membership) {
    for (int id : membership.members()) {
      if (id != self) {
        known.add(id);
        addresses.put(id, membership.member(id).address());
        transport.peer(id, membership.member(id).address());
      }
    }
  }

  /// Notes the peers that are in no configuration that may still take effect. A node with a new
  /// disk knows no configuration yet, and still has to respond to the peers that it was configured
  /// with.
  private void noteRemoved() {
    Membership last = committed().membership();
    Membership next = effective.membership();
    if (last.equals(Membership.NONE)) {
      return;
    }
    known.removeIf(
        id -> {
          boolean gone = !last.isMember(id) && !next.isMember(id);
          if (gone) {
            leaving.add(id);
          }
          return gone;
        });
  }
}
