package dengine.engine.loop;

import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/// Tracks how long to wait before a peer is offered the leadership again. Followers also count how
/// often a peer has lost it, so the delay grows no matter which of them leads in between. Times are
/// in nanoseconds. Owned by the event loop.
final class LeadershipBackoff {
  static final long MAX_DELAY = 300_000_000_000L;
  private static final long FIRST_DELAY = 2_000_000_000L;

  /// @param offered whether an offer started the delay, which then already covers the next loss
  private record Delay(long since, long length, boolean offered) {}

  private final Map<Integer, Delay> delays = new HashMap<>();

  /// An offer counts as a failure in advance, because the peer may never take over.
  void offered(int peer, long now) {
    delays.put(peer, new Delay(now, nextLength(peer), true));
  }

  void lostLeadership(int peer, long now) {
    Delay last = delays.get(peer);
    long length = last != null && last.offered ? last.length : nextLength(peer);
    delays.put(peer, new Delay(now, length, false));
  }

  private long nextLength(int peer) {
    Delay last = delays.get(peer);
    return last == null ? FIRST_DELAY : Math.min(MAX_DELAY, 3 * last.length);
  }

  /// Whether a peer's delay is over, or has lasted for `maxDelay`.
  boolean isOver(int peer, long maxDelay, long now) {
    Delay delay = delays.get(peer);
    return delay == null || now - delay.since >= Math.min(delay.length, maxDelay);
  }

  void reset(IntPredicate peers) {
    delays.keySet().removeIf(peers::test);
  }

  /// Forgets failures that are long past.
  void expire(long now) {
    delays.values().removeIf(delay -> now - delay.since > 3 * MAX_DELAY);
  }
}
