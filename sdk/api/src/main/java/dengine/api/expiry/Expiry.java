package dengine.api.expiry;

/// The expiry policy of a written key.
///
/// The log and the client protocol carry an expiry as one signed 64-bit number. Only this type
/// knows the encoding:
///
/// ```
/// above 0   After, in milliseconds
/// 0         Never
/// -1        Keep
/// below -1  WithLease, as -1 minus the lease id
/// ```
///
/// The public API passes an expiry as a `Duration`. Convert one with
/// `Expiry.decode(TimeToLive.millis(ttl))`, which also checks its range.
public sealed interface Expiry {

  /// The key never expires.
  Expiry NEVER = new Never();

  /// The key keeps its current expiry.
  Expiry KEEP = new Keep();

  /// The number that represents this expiry in the log and on the wire.
  long encode();

  /// The inverse of [#encode]. Accepts every number, so the caller must check the upper limit of a
  /// time to live. Does not allocate for [#NEVER] and [#KEEP].
  static Expiry decode(long encoded) {
    if (encoded == 0) {
      return NEVER;
    }
    if (encoded > 0) {
      return new After(encoded);
    }
    return encoded == -1 ? KEEP : new WithLease(-1 - encoded);
  }

  /// The key never expires, even if it had an expiry before the write.
  record Never() implements Expiry {
    @Override
    public long encode() {
      return 0;
    }
  }

  /// The key expires after a time to live, unless it is written again.
  ///
  /// @param millis in cluster time, counted from when the write is appended to the log; above 0
  record After(long millis) implements Expiry {
    public After {
      if (millis < 1) {
        throw new IllegalArgumentException("millis = " + millis + ", permitted: above 0");
      }
    }

    @Override
    public long encode() {
      return millis;
    }
  }

  /// The key keeps its current deadline or lease. If it has neither, it never expires.
  record Keep() implements Expiry {
    @Override
    public long encode() {
      return -1;
    }
  }

  /// The key is deleted when a lease expires or is revoked.
  ///
  /// @param lease the lease id, above 0
  record WithLease(long lease) implements Expiry {
    public WithLease {
      if (lease < 1) {
        throw new IllegalArgumentException("lease = " + lease + ", permitted: above 0");
      }
    }

    @Override
    public long encode() {
      return -1 - lease;
    }
  }
}
