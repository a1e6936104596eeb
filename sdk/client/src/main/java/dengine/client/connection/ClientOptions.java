package dengine.client.connection;

import java.time.Duration;

/// Limits and timeouts of a client; `GrpcClient.Builder` sets them.
///
/// @param deadline the timeout for each call, including retries
/// @param unary whether commands travel as unary calls of the original's service instead of the
///     session stream; slower, for comparison
/// @param deduplicated whether writes are deduplicated, so that they can be retried
/// @param spread whether linearizable reads go to all servers in turn
/// @param maxInFlight the maximum number of calls in flight
/// @param maxInFlightBytes the maximum total size of those calls; a single call may always start
public record ClientOptions(
    Duration deadline,
    boolean unary,
    boolean deduplicated,
    boolean spread,
    int maxInFlight,
    long maxInFlightBytes) {

  /// The time within which a server must accept the connection and the session.
  public static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(1);

  public static final ClientOptions DEFAULT =
      new ClientOptions(Duration.ofSeconds(5), false, true, false, 100_000, 256L << 20);

  /// Checks a duration that a user gave.
  public static Duration positive(String name, Duration value) {
    if (value.isZero() || value.isNegative()) {
      throw new IllegalArgumentException(name + " = " + value + ", permitted: > 0");
    }
    return value;
  }
}
