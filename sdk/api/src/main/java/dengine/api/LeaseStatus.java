package dengine.api;

import java.time.Duration;
import java.util.List;

/// A lease at one revision.
///
/// @param id its number, above 0
/// @param timeToLive how long it lasts from each renewal
/// @param remaining how long it lasts from now unless it is renewed
/// @param keys the keys that end with it, in ascending order; those that the caller may read
public record LeaseStatus(long id, Duration timeToLive, Duration remaining, List<Bytes> keys) {
  public LeaseStatus {
    keys = List.copyOf(keys);
  }
}
