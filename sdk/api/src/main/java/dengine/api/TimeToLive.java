package dengine.api;

import dengine.api.expiry.Expiry;
import java.time.Duration;

/// How long a key may live: 1 millisecond to a hundred years.
public final class TimeToLive {

  /// The longest time to live, a hundred years. For a permanent key, give none.
  public static final Duration LONGEST = Duration.ofDays(36_525);

  /// Stands for the time that a key has left: the write changes its value, and neither renews nor
  /// ends its time to live. A key without one, or that does not exist, becomes permanent.
  ///
  /// ```java
  /// client.replace(lock, me, newToken, TimeToLive.KEEP);
  /// ```
  public static final Duration KEEP = Duration.ofSeconds(Long.MIN_VALUE);

  /// Marks a negative duration as a lease: nobody gets such a one by accident.
  private static final int LEASE_NANOS = 374_169_253;

  private TimeToLive() {}

  /// Stands for a lease: the key ends with it, see [Leases].
  ///
  /// ```java
  /// client.put("/workers/7", "busy", TimeToLive.of(lease));
  /// ```
  ///
  /// @param lease its id, above 0
  public static Duration of(long lease) {
    if (lease < 1) {
      throw new InvalidRequestException("lease", lease, "above 0");
    }
    return Duration.ofSeconds(-lease, LEASE_NANOS);
  }

  /// The time for a number from [#millis].
  public static Duration ofMillis(long millis) {
    Expiry expiry = Expiry.decode(millis);
    if (expiry instanceof Expiry.WithLease leased) {
      return of(leased.lease());
    }
    return expiry instanceof Expiry.Keep ? KEEP : Duration.ofMillis(millis);
  }

  /// The time in whole milliseconds, rounded up; -1 for [#KEEP]; below that, -1 minus its id, for a
  /// lease.
  ///
  /// @throws InvalidRequestException if it is not positive, or longer than [#LONGEST]
  public static long millis(Duration ttl) {
    return expiry(ttl).encode();
  }

  /// The only place that recognizes the special durations of [#KEEP] and [#of].
  private static Expiry expiry(Duration ttl) {
    if (ttl.equals(KEEP)) {
      return Expiry.KEEP;
    }
    long lease = -ttl.toSeconds();
    if (lease > 0 && ttl.toNanosPart() == LEASE_NANOS) {
      return new Expiry.WithLease(lease);
    }
    if (ttl.isNegative() || ttl.isZero() || ttl.compareTo(LONGEST) > 0) {
      throw new InvalidRequestException("ttl", ttl, "more than 0, at most " + LONGEST);
    }
    return new Expiry.After(ttl.plusNanos(999_999).toMillis());
  }
}
