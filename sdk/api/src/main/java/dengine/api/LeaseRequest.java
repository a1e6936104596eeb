package dengine.api;

import java.time.Duration;
import java.util.List;

/// What [AsyncClient#lease] does. [Leases] has a method for each.
public sealed interface LeaseRequest {

  /// Most leases of one [Renew].
  int MOST_RENEWED = 10_000;

  /// Begins a lease. The answer has it.
  ///
  /// @param id above 0; 0 for a new one
  record Grant(long id, Duration timeToLive) implements LeaseRequest {
    public Grant {
      if (id < 0) {
        throw new InvalidRequestException("lease", id, "0 or more");
      }
      if (timeToLive.isNegative() || timeToLive.isZero()) {
        throw new InvalidRequestException("time to live", timeToLive, "above 0");
      }
    }
  }

  /// Gives leases their full time again. The answer has one status for each, in this order and
  /// without keys; nothing remains of one that has ended.
  record Renew(List<Long> ids) implements LeaseRequest {
    public Renew {
      ids = List.copyOf(ids);
      if (ids.isEmpty() || ids.size() > MOST_RENEWED) {
        throw new InvalidRequestException("leases", ids.size(), "1 to " + MOST_RENEWED);
      }
    }
  }

  /// Ends a lease, and removes its keys. The answer is empty.
  record Revoke(long id) implements LeaseRequest {}

  /// Looks at a lease. The answer has its status, or nothing if there is no such lease.
  ///
  /// @param withKeys false if the answer may lack the keys, which take time where there are many
  record Inspect(long id, boolean withKeys) implements LeaseRequest {
    /// With its keys.
    public Inspect(long id) {
      this(id, true);
    }
  }

  /// The answer has all leases, in ascending order and without their keys.
  record ListAll() implements LeaseRequest {}
}
