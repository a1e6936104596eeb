package dengine.api;

import java.time.Duration;
import java.util.List;

/// The status of a lease at one revision.
///
/// @param id the lease id, which is positive
/// @param timeToLive how long it lasts from each renewal
/// @param remaining how long it lasts from now unless it is renewed
/// @param keys the attached keys that the caller may read, in ascending order
public record LeaseStatus(long id, Duration timeToLive, Duration remaining, List<Bytes> keys) {
  /// Makes an unmodifiable copy of `keys`.
  public LeaseStatus {
    keys = List.copyOf(keys);
  }
}
