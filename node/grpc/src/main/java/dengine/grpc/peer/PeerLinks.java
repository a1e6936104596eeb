package dengine.grpc.peer;

import dengine.engine.spi.Transport.Receiver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One [PeerLink] for each peer whose address is known. Any thread.
final class PeerLinks {

  interface Factory {
    /// Creates a link that is not started yet.
    ///
    /// @param address supplies the current address, at each attempt to connect; null once the peer
    ///     was forgotten
    PeerLink create(int id, Supplier<@Nullable String> address, Receiver receiver);
  }

  private final Factory factory;
  private final ConcurrentMap<Integer, String> addresses = new ConcurrentHashMap<>();
  private final ConcurrentMap<Integer, PeerLink> links = new ConcurrentHashMap<>();
  private final Set<Integer> temporary = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Receiver receiver;
  private volatile boolean closed;

  PeerLinks(Factory factory) {
    this.factory = factory;
  }

  /// Sets the address of a peer, or changes it.
  void setAddress(int id, String address) {
    connect(
        id,
        () -> {
          temporary.remove(id);
          addresses.put(id, address);
        });
  }

  /// Sets the address of a peer that has none, until [#endTemporary] or [#setAddress].
  void setTemporary(int id, String address) {
    connect(
        id,
        () -> {
          if (addresses.putIfAbsent(id, address) == null) {
            temporary.add(id);
          }
        });
  }

  /// Forgets a peer if its address is temporary. Nothing else would stop the attempts to reconnect
  /// to a node that is not a member.
  void endTemporary(int id) {
    links.compute(id, (unused, current) -> temporary.contains(id) ? drop(id, current) : current);
  }

  /// Connects to all known peers, and from now on to each peer that becomes known.
  void start(Receiver messages) {
    receiver = messages;
    addresses.keySet().forEach(id -> connect(id, () -> {}));
  }

  /// Forgets a peer and closes its connection. The peer may become known again later.
  void forget(int id) {
    links.compute(id, (unused, current) -> drop(id, current));
  }

  private @Nullable PeerLink drop(int id, @Nullable PeerLink link) {
    temporary.remove(id);
    addresses.remove(id);
    if (link != null) {
      link.close();
    }
    return null;
  }

  /// Creates or updates the link of one peer. `compute` serializes calls for the same peer:
  /// otherwise a concurrent [#forget] could close the link that a new address relies on.
  private void connect(int id, Runnable update) {
    PeerLink link =
        links.compute(
            id,
            (unused, current) -> {
              update.run();
              Receiver messages = receiver;
              if (current != null) {
                current.addressChanged();
                return current;
              }
              if (messages == null || !addresses.containsKey(id)) {
                return null;
              }
              PeerLink created = factory.create(id, () -> addresses.get(id), messages);
              created.start();
              return created;
            });
    // close() may have run before this link was in the map; then it is closed here. Closing it
    // twice does no harm.
    if (closed && link != null) {
      link.close();
    }
  }

  /// The link to a peer; null if its address is not known.
  @Nullable PeerLink get(int id) {
    return links.get(id);
  }

  /// Closes all links. [#awaitClosed] waits until they are closed.
  void close() {
    closed = true;
    links.values().forEach(PeerLink::close);
  }

  /// Waits until all connections are closed; after that the event loops may be stopped.
  ///
  /// @param millis longest wait for each connection
  void awaitClosed(long millis) throws InterruptedException {
    for (PeerLink link : links.values()) {
      link.awaitClosed(millis);
    }
  }
}
