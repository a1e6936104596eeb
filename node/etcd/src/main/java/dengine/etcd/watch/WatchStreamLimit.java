package dengine.etcd.watch;

import io.grpc.Status;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Limits the number of watch streams. On one connection they may take three quarters of its calls:
/// jetcd opens one for each watch, and calls beyond the connection's limit wait without an error.
///
/// A stream that can never have a watch again is *spent*. jetcd leaves one open after each
/// rejection, and reports its end as the end of the watch, so it ends only when its slot is needed.
///
/// Any thread; the lock keeps both maps in step.
final class WatchStreamLimit {

  private final int maxPerConnection;
  private final int maxSpent;

  /// Number of streams by connection.
  private final Map<Optional<SocketAddress>, Integer> connections = new HashMap<>();

  /// How to end each spent stream, the oldest first.
  private final SequencedMap<Place, Runnable> spent = new LinkedHashMap<>();

  /// @param maxCallsPerConnection as the transport was configured; also the maximum number of spent
  ///     streams across all connections, which unauthenticated callers can open
  WatchStreamLimit(int maxCallsPerConnection) {
    this.maxPerConnection = maxCallsPerConnection - maxCallsPerConnection / 4;
    this.maxSpent = maxCallsPerConnection;
  }

  /// Counts a new stream; empty if its connection is at its limit.
  ///
  /// @param origin remote address of the connection, if known
  Optional<Place> take(@Nullable SocketAddress origin) {
    Place place = new Place(Optional.ofNullable(origin));
    Runnable displaced = () -> {};
    synchronized (this) {
      if (connections.getOrDefault(place.connection, 0) >= maxPerConnection) {
        Optional<Place> oldest =
            spent.keySet().stream()
                .filter(one -> one.connection.equals(place.connection))
                .findFirst();
        if (oldest.isEmpty()) {
          return Optional.empty();
        }
        displaced = displace(oldest.get());
      }
      connections.merge(place.connection, 1, Integer::sum);
    }
    displaced.run();
    return Optional.of(place);
  }

  private Runnable displace(Place place) {
    Runnable end = Objects.requireNonNull(spent.get(place));
    place.release();
    return end;
  }

  /// The error for a stream that got no place.
  Status rejection() {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "etcdserver: too many watch streams on this connection, permitted: "
            + maxPerConnection
            + "; put several watches on one stream, or use another connection");
  }

  /// The place of one stream.
  final class Place {
    private final Optional<SocketAddress> connection;
    private boolean released;

    private Place(Optional<SocketAddress> connection) {
      this.connection = connection;
    }

    /// The stream can never have a watch again.
    ///
    /// @param end ends it when its slot is needed; any thread runs that
    void spend(Runnable end) {
      Runnable displaced = () -> {};
      synchronized (WatchStreamLimit.this) {
        if (!released && spent.putIfAbsent(this, end) == null && spent.size() > maxSpent) {
          displaced = displace(spent.firstEntry().getKey());
        }
      }
      displaced.run();
    }

    /// The stream has ended. Further calls do nothing.
    void release() {
      synchronized (WatchStreamLimit.this) {
        if (!released) {
          released = true;
          spent.remove(this);
          connections.computeIfPresent(
              connection, (unused, count) -> count == 1 ? null : count - 1);
        }
      }
    }
  }
}
