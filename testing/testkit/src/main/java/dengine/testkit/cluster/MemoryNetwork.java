package dengine.testkit.cluster;

import dengine.engine.spi.Transport;
import dengine.raft.Message;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// An in-memory network that can delay, drop or block messages in either direction. Messages to one
/// node keep their order, as [Transport] promises.
///
/// Thread-safe.
public final class MemoryNetwork {

  /// Messages that wait on one link; more are dropped, and the peer is reported unreachable.
  static final int MAX_QUEUED = 10_000;

  /// The faults that a link applies to messages.
  ///
  /// @param blocked whether all messages are dropped
  /// @param loss the fraction of messages that are dropped, 0 to 1
  /// @param minDelay the minimum delivery delay
  /// @param maxDelay the maximum delivery delay
  public record Condition(boolean blocked, double loss, Duration minDelay, Duration maxDelay) {

    /// Delivers all messages without delay.
    public static final Condition GOOD = new Condition(false, 0, Duration.ZERO, Duration.ZERO);

    /// Drops all messages.
    public static final Condition BLOCKED = new Condition(true, 0, Duration.ZERO, Duration.ZERO);

    /// Throws [IllegalArgumentException] unless `loss` is between 0 and 1, `minDelay` is not
    /// negative, and `maxDelay` is at least `minDelay`.
    public Condition {
      if (loss < 0 || loss > 1) {
        throw new IllegalArgumentException("loss = " + loss + ", permitted: 0 to 1");
      }
      if (minDelay.isNegative() || maxDelay.compareTo(minDelay) < 0) {
        throw new IllegalArgumentException("invalid delay range: " + minDelay + " to " + maxDelay);
      }
    }
  }

  private record Direction(int from, int to) {}

  private final Map<Direction, Condition> conditions = new ConcurrentHashMap<>();
  private final Map<Integer, MemoryTransport> attached = new ConcurrentHashMap<>();
  private final AtomicLong delivered = new AtomicLong();
  private final AtomicLong lost = new AtomicLong();

  /// Creates a network without nodes or faults.
  public MemoryNetwork() {}

  /// Creates the transport for a starting node. Its previous transport, if any, must be closed.
  public Transport attach(int node) {
    return new MemoryTransport(this, node);
  }

  /// Sets the condition of the link from one node to another.
  public void oneWay(int from, int to, Condition condition) {
    conditions.put(new Direction(from, to), condition);
  }

  /// Sets the condition of all links between two groups of nodes, in both directions.
  public void between(Set<Integer> some, Set<Integer> others, Condition condition) {
    for (int one : some) {
      for (int other : others) {
        oneWay(one, other, condition);
        oneWay(other, one, condition);
      }
    }
  }

  /// Resets all links to [Condition#GOOD].
  public void heal() {
    conditions.clear();
  }

  /// The number of messages delivered so far.
  public long delivered() {
    return delivered.get();
  }

  /// The number of messages dropped so far.
  public long lost() {
    return lost.get();
  }

  Condition condition(int from, int to) {
    return conditions.getOrDefault(new Direction(from, to), Condition.GOOD);
  }

  void started(int node, MemoryTransport transport) {
    if (attached.putIfAbsent(node, transport) != null) {
      throw new IllegalStateException("node " + node + " already has a transport; close it first");
    }
    // As on a real network, followers know of each other without exchanging messages.
    attached.forEach(
        (peer, other) -> {
          if (peer != node
              && !condition(node, peer).blocked()
              && !condition(peer, node).blocked()) {
            transport.connected(peer, other);
            other.connected(node, transport);
          }
        });
  }

  void closed(int node, MemoryTransport transport) {
    attached.remove(node, transport);
  }

  /// Hands a message over; false if it is lost.
  boolean deliver(int from, int to, Message message) {
    MemoryTransport source = attached.get(from);
    MemoryTransport target = attached.get(to);
    boolean arrives =
        source != null
            && target != null
            && !condition(from, to).blocked()
            && target.received(from, message, source.capacity());
    (arrives ? delivered : lost).incrementAndGet();
    return arrives;
  }

  void countLoss() {
    lost.incrementAndGet();
  }
}
