package dengine.engine.replica;

import dengine.engine.spi.Clock;
import dengine.raft.Membership;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// The time of day that the wall clocks of a majority of the voters have reached. With three or
/// more voters, one wrong clock can neither move it ahead nor hold it back, unless a voter is also
/// absent: then a clock that is behind holds it back. Thread-safe.
///
/// A peer's clock is known from its last report, and is continued with this node's monotonic clock.
/// The report's travel time makes it seem a little behind, never ahead.
public final class MajorityClock {

  /// After this time without a report, a peer's clock may have been corrected.
  private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long NANOS_PER_MILLI = 1_000_000;

  /// @param wallMillis [PeerReport#NO_CLOCK] if the peer's release does not report it
  private record Reading(long wallMillis, long receivedAt) {}

  private final int self;
  private final Clock clock;
  private final Map<Integer, Reading> peers = new ConcurrentHashMap<>();

  public MajorityClock(int self, Clock clock) {
    this.self = self;
    this.clock = clock;
  }

  /// Records the clock in a peer's report.
  public void reported(int peer, long wallMillis, long now) {
    peers.values().removeIf(reading -> now - reading.receivedAt > CURRENT_NANOS);
    peers.put(peer, new Reading(wallMillis, now));
  }

  /// Milliseconds since 1970; empty while too few voters are heard. A peer whose release reports no
  /// clock is assumed to agree with this node.
  public OptionalLong millis(Membership members) {
    long own = clock.wallMillis();
    long now = clock.nanoTime();
    List<Integer> voters =
        members.outgoing().isEmpty()
            ? members.voters()
            : members.members().stream().filter(members::isVoter).toList();
    long[] known = new long[voters.size()];
    int count = 0;
    for (int voter : voters) {
      OptionalLong its = voter == self ? OptionalLong.of(own) : ofPeer(voter, own, now);
      if (its.isPresent()) {
        known[count++] = its.getAsLong();
      }
    }
    int majority = voters.size() / 2 + 1;
    Arrays.sort(known, 0, count);
    return count < majority ? OptionalLong.empty() : OptionalLong.of(known[count - majority]);
  }

  /// The wall clock of another member; empty if it is not heard.
  public OptionalLong ofPeer(int peer) {
    return ofPeer(peer, clock.wallMillis(), clock.nanoTime());
  }

  private OptionalLong ofPeer(int peer, long own, long now) {
    Reading reading = peers.get(peer);
    if (reading == null || now - reading.receivedAt > CURRENT_NANOS) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(
        reading.wallMillis == PeerReport.NO_CLOCK
            ? own
            : reading.wallMillis + (now - reading.receivedAt) / NANOS_PER_MILLI);
  }
}
