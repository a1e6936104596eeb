package dengine.api;

import java.time.Duration;
import java.util.List;
import org.jetbrains.annotations.ApiStatus;

/// A lease operation for [AsyncClient#lease]. [Leases] has a method for each operation.
public sealed interface LeaseRequest {

  /// The maximum number of leases in one [Renew].
  int MOST_RENEWED = 10_000;

  /// Grants a lease. The response contains its status.
  ///
  /// @param id a positive lease id, or 0 to have one assigned
  record Grant(long id, Duration timeToLive) implements LeaseRequest {
    /// Throws [InvalidRequestException] if `id` is negative or `timeToLive` is not positive.
    public Grant {
      if (id < 0) {
        throw new InvalidRequestException("lease", id, "0 or more");
      }
      if (timeToLive.isNegative() || timeToLive.isZero()) {
        throw new InvalidRequestException("time to live", timeToLive, "above 0");
      }
    }

    /// How the rejection begins if the id is in use. It has no error code of its own, so this text
    /// is part of the protocol. Internal: public for the store and the client.
    ///
    /// @hidden
    @ApiStatus.Internal
    @SuppressWarnings({"exports", "InvalidBlockTag"})
    public static String inUse(long id) {
      return "there is a lease " + Long.toHexString(id) + " already";
    }
  }

  /// Resets leases to their full TTL. The response contains one status per lease, in request order
  /// and without keys. An expired or revoked lease has a remaining time of zero.
  record Renew(List<Long> ids) implements LeaseRequest {
    /// Throws [InvalidRequestException] if there is no id, or there are too many.
    public Renew {
      ids = List.copyOf(ids);
      if (ids.isEmpty() || ids.size() > MOST_RENEWED) {
        throw new InvalidRequestException("leases", ids.size(), "1 to " + MOST_RENEWED);
      }
    }
  }

  /// Revokes a lease and deletes its keys. The response is empty.
  record Revoke(long id) implements LeaseRequest {}

  /// Looks up a lease. The response contains its status, or is empty if the lease does not exist.
  ///
  /// @param withKeys false if the response may omit the keys, which is faster if there are many
  record Inspect(long id, boolean withKeys) implements LeaseRequest {
    /// Looks up a lease, including its keys.
    public Inspect(long id) {
      this(id, true);
    }
  }

  /// Lists all leases in ascending order of id, without their keys.
  record ListAll() implements LeaseRequest {}
}
