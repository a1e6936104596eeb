package dengine.embedded;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// The voters that a drained node passes over when it chooses a successor. One that takes the role
/// and gives it up at once is probably drained too; one that keeps it is not. Times are in
/// nanoseconds. For one [Drain]; thread-safe.
final class TriedSuccessors {

  private static final long AFTER_SUCCESS = Duration.ofMinutes(1).toNanos();
  private static final long AFTER_FAILURE = Duration.ofSeconds(2).toNanos();

  /// A drained node hands over within a second.
  private static final long IN_SERVICE = Duration.ofSeconds(3).toNanos();

  private final Map<Integer, Long> passedOverUntil = new HashMap<>();
  private int leader;
  private long leadsSince;

  /// Notes that a voter was offered the role.
  synchronized void offered(int voter, boolean tookIt, long now) {
    passedOverUntil.put(voter, now + (tookIt ? AFTER_SUCCESS : AFTER_FAILURE));
  }

  /// Notes who leads at present, 0 for nobody.
  synchronized void observe(int present, long now) {
    passedOverUntil.values().removeIf(end -> now - end >= 0);
    if (present != leader) {
      leader = present;
      leadsSince = now;
    } else if (now - leadsSince >= IN_SERVICE) {
      passedOverUntil.remove(present);
    }
  }

  synchronized boolean contains(int voter) {
    return passedOverUntil.containsKey(voter);
  }
}
