package dengine.grpc.peer;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Rate-limited log lines about peers: at most one per minute and subject, so that a peer which
/// reconnects in a loop does not fill the disk.
final class PeerLog {

  private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// The maximum number of subjects that are remembered. Beyond that, all others share one line per
  /// minute: node ids in handshakes may be made up.
  private static final int MAX_KINDS = 1000;

  /// A peer that is away for longer is neither starting nor being restarted, and an address that is
  /// unknown for longer is missing.
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Logger logger;
  private final ConcurrentMap<String, Long> lastLogged = new ConcurrentHashMap<>();

  PeerLog(Logger logger) {
    this.logger = logger;
  }

  /// Logs a warning unless one with the same subject was logged within the last minute.
  void warn(String subject, String line) {
    log(Level.WARNING, subject, line);
  }

  /// The same for an event that needs no action.
  void info(String subject, String line) {
    log(Level.INFO, subject, line);
  }

  private void log(Level level, String subject, String line) {
    String key = lastLogged.size() < MAX_KINDS ? subject : "others";
    long now = System.nanoTime();
    Long before = lastLogged.get(key);
    if (before != null && now - before < PERIOD_NANOS) {
      return;
    }
    lastLogged.put(key, now);
    logger.log(level, line);
  }

  /// Decides how the state of one peer's connection is logged.
  ///
  /// A warning is for what an operator should look into: a connection that broke, or a peer that
  /// has been away for long. A peer that starts after this node, or stops because it was asked to,
  /// is ordinary. Owned by the event loop of the peer's link.
  static final class ConnectionLog {

    private static final String STOPS = " is stopping";

    private final int peer;
    private final PeerLog log;
    private final LongSupplier nanoTime;
    private boolean away;
    private boolean connected;
    private long since;

    ConnectionLog(int peer, PeerLog log, LongSupplier nanoTime) {
      this.peer = peer;
      this.log = log;
      this.nanoTime = nanoTime;
    }

    /// The status with which a stopping node closes the connections of its peers.
    static String stopping(int node) {
      return "node " + node + STOPS;
    }

    /// The connection broke, or another attempt to connect failed.
    void lost(String address, String why) {
      long now = nanoTime.getAsLong();
      if (!away) {
        away = true;
        since = now;
      }
      boolean broke = connected && !why.endsWith(STOPS);
      connected = false;
      String line =
          "no connection peer=" + peer + " address=" + address + " reason=\"" + why + "\"";
      if (broke || now - since >= PATIENCE_NANOS) {
        log.warn("lost " + peer, line);
      } else {
        log.info("away " + peer, line);
      }
    }

    /// The peer is connected.
    void connected(String address) {
      connected = true;
      if (away) {
        away = false;
        log.info("back " + peer, "connected peer=" + peer + " address=" + address);
      }
    }
  }

  /// Reports peers whose messages are dropped because their address is not known.
  ///
  /// That is normal for a short time: a joining node responds to the leader before it has received
  /// the configuration with the leader's address, and a removed node gets no more responses. Only a
  /// lasting loss is logged. Any thread.
  static final class MissingAddresses {

    /// The maximum number of peers that are remembered: node ids may be made up.
    private static final int MAX_PEERS = 1000;

    /// First and last loss of a series without a longer pause in between.
    private record Loss(long first, long last) {}

    private final PeerLog log;
    private final LongSupplier nanoTime;
    private final ConcurrentMap<Integer, Loss> losses = new ConcurrentHashMap<>();

    MissingAddresses(PeerLog log, LongSupplier nanoTime) {
      this.log = log;
      this.nanoTime = nanoTime;
    }

    /// A message to this peer was dropped.
    void dropped(int peer) {
      long now = nanoTime.getAsLong();
      if (losses.size() >= MAX_PEERS && !losses.containsKey(peer)) {
        losses.values().removeIf(loss -> now - loss.last() >= PATIENCE_NANOS);
        if (losses.size() >= MAX_PEERS) {
          return;
        }
      }
      Loss loss = losses.merge(peer, new Loss(now, now), (before, unused) -> extend(before, now));
      if (now - loss.first() >= PATIENCE_NANOS) {
        log.warn(
            "no address " + peer,
            "messages are dropped peer="
                + peer
                + " reason=\"no address is known for it; it may have been removed from the cluster,"
                + " or this node has not learned its address yet\"");
      }
    }

    private static Loss extend(@Nullable Loss before, long now) {
      return before == null || now - before.last() >= PATIENCE_NANOS
          ? new Loss(now, now)
          : new Loss(before.first(), now);
    }

    /// The address is known now, or the peer was forgotten.
    void resolved(int peer) {
      losses.remove(peer);
    }
  }
}
