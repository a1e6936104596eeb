package dengine.testkit.simulation.workload;

import dengine.engine.Node;
import dengine.engine.spi.Capacity;
import dengine.engine.spi.Transport;
import dengine.kv.Limits;
import dengine.raft.Membership;
import dengine.raft.Message;
import dengine.testkit.simulation.machine.SimulatedCluster;
import dengine.testkit.simulation.scenario.InjectedBug;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The data quota of each node and the message limit of the transport, in runs where they are
/// small.
final class NodeLimits {

  /// The smallest quota. The other workloads together need less.
  private static final long MIN_DATA_BYTES = 16 << 10;

  private static final long STEP_BYTES = 2 << 10;
  private static final int STEPS = 3;

  private final SimulatedCluster cluster;
  private final Features features;

  /// What each node announced when it last sent a message.
  private final Map<Integer, Capacity> announced = new HashMap<>();

  /// The peers whose capacity the current process of each node has received.
  private final Map<Integer, Set<Integer>> reported = new HashMap<>();

  NodeLimits(SimulatedCluster cluster, Features features) {
    this.cluster = cluster;
    this.features = features;
  }

  Limits of(int node) {
    return features.quota() ? Limits.DEFAULT.withMaxDataBytes(quota(node)) : Limits.DEFAULT;
  }

  /// Nodes have different quotas, so a leader has to respect those of its followers.
  long quota(int node) {
    return MIN_DATA_BYTES + STEP_BYTES * (node % STEPS);
  }

  long largestQuota() {
    return quota(STEPS - 1);
  }

  /// The smallest quota among a node and the voters that have reported to it.
  long knownQuota(Node node) {
    Membership members = node.membership().membership();
    return reported.getOrDefault(node.id(), Set.of()).stream()
        .filter(members::isVoter)
        .mapToLong(this::quota)
        .reduce(quota(node.id()), Math::min);
  }

  /// The transport of a new process.
  Transport around(int node, Transport network) {
    if (!features.quota() && features.maxCommandBytes().isEmpty()) {
      return network;
    }
    Set<Integer> peers = new HashSet<>();
    reported.put(node, peers);
    return new Limited(node, network, peers);
  }

  private static int payloadBytes(Message message) {
    return switch (message) {
      case Message.Replicate batch ->
          batch.entries().stream().mapToInt(entry -> entry.payload().length).sum();
      case Message.Forward.Propose call -> call.command().length;
      default -> 0;
    };
  }

  /// Drops messages above the limit, and reports the real capacity of peers.
  private final class Limited extends ForwardingTransport {
    private final int node;
    private final Set<Integer> peers;

    /// Null until the node starts its transport. A real one reports nothing before that.
    private @Nullable Supplier<Capacity> own;

    Limited(int node, Transport network, Set<Integer> peers) {
      super(network);
      this.node = node;
      this.peers = peers;
    }

    @Override
    public void announce(Supplier<Capacity> capacity) {
      own = capacity;
      announced.put(node, capacity.get());
    }

    @Override
    public int maxCommandBytes() {
      return cluster.plan().bug() == InjectedBug.ENTRY_TOO_LARGE_TO_REPLICATE
          ? super.maxCommandBytes()
          : features.maxCommandBytes().orElse(super.maxCommandBytes());
    }

    @Override
    public void send(int to, Message message) {
      if (own != null) {
        announced.put(node, own.get());
      }
      if (payloadBytes(message) <= features.maxCommandBytes().orElse(Integer.MAX_VALUE)) {
        super.send(to, message);
      }
    }

    @Override
    void deliver(Receiver receiver, int from, Message message) {
      if (message instanceof Message.Heartbeat || message instanceof Message.HeartbeatAck) {
        report(receiver, from, Capacity.UNLIMITED);
      }
      receiver.received(from, message);
    }

    @Override
    void report(Receiver receiver, int peer, Capacity unknown) {
      peers.add(peer);
      boolean ignored = cluster.plan().bug() == InjectedBug.QUOTA_IGNORES_FOLLOWERS;
      receiver.capacity(peer, ignored ? unknown : announced.getOrDefault(peer, unknown));
    }
  }
}
