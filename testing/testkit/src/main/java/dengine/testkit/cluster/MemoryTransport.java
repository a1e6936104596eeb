package dengine.testkit.cluster;

import dengine.engine.spi.Capacity;
import dengine.engine.spi.Transport;
import dengine.raft.Message;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One node's end of a [MemoryNetwork]. Each link has a thread that delivers its messages.
final class MemoryTransport implements Transport {

  private final MemoryNetwork network;
  private final int node;
  private final Map<Integer, MemoryLink> links = new ConcurrentHashMap<>();
  private volatile @Nullable Receiver receiver;
  private volatile Supplier<Capacity> capacity = () -> Capacity.UNLIMITED;
  private volatile boolean closed;

  MemoryTransport(MemoryNetwork network, int node) {
    this.network = network;
    this.node = node;
  }

  @Override
  public void start(Receiver to) {
    receiver = to;
    network.started(node, this);
  }

  @Override
  public void send(int to, Message message) {
    if (!closed) {
      links.computeIfAbsent(to, peer -> new MemoryLink(network, node, peer, this)).send(message);
    }
  }

  @Override
  public void close() {
    closed = true;
    network.closed(node, this);
    links.values().forEach(MemoryLink::close);
  }

  @Override
  public void announce(Supplier<Capacity> own) {
    capacity = own;
  }

  /// How full the node's state is.
  Capacity capacity() {
    return capacity.get();
  }

  /// @param sender how full the state of the sender is
  boolean received(int from, Message message, Capacity sender) {
    Receiver current = receiver;
    if (closed || current == null) {
      return false;
    }
    current.capacity(from, sender);
    current.received(from, message);
    return true;
  }

  /// Reports the capacity of a peer that can be reached.
  void connected(int peer, MemoryTransport its) {
    Receiver current = receiver;
    if (!closed && !its.closed && current != null) {
      current.capacity(peer, its.capacity());
    }
  }

  void unreachable(int peer) {
    Receiver current = receiver;
    if (!closed && current != null) {
      current.unreachable(peer);
    }
  }
}
