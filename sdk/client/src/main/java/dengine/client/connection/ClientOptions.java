package dengine.client.connection;

import java.time.Duration;

/// Limits and timeouts of a client; `GrpcClient.Builder` sets them.
///
/// @param deadline longest time of a call, retries included
/// @param unary whether commands travel as unary calls of the original's service instead of the
///     session stream; slower, for comparison
/// @param numbered whether writes have numbers, so that they can be sent again
/// @param spread whether linearizable reads go to all servers in turn
/// @param maxInFlight most calls in progress in this client
/// @param maxInFlightBytes most bytes of their commands; a single call may always start
/// @param connectTimeout longest time until a server must have accepted the session
/// @param suspicion a server that has calls to answer and is silent this long after a ping is
///     avoided, and its reads go to another one
/// @param silence a server that is silent this long after a ping is disconnected, and the outcome
///     of its writes is unknown
/// @param reconnectMin wait before the first attempt to reconnect; each wait is drawn from the
///     upper half of its range
/// @param reconnectMax longest wait between attempts
/// @param discovery how often a server is asked for the members: all configured servers may be
///     replaced in time
public record ClientOptions(
    Duration deadline,
    boolean unary,
    boolean numbered,
    boolean spread,
    int maxInFlight,
    long maxInFlightBytes,
    Duration connectTimeout,
    Duration suspicion,
    Duration silence,
    Duration reconnectMin,
    Duration reconnectMax,
    Duration discovery) {

  public static final ClientOptions DEFAULT =
      new ClientOptions(
          Duration.ofSeconds(5),
          false,
          true,
          false,
          100_000,
          256L << 20,
          Duration.ofSeconds(1),
          Duration.ofMillis(400),
          Duration.ofSeconds(2),
          Duration.ofMillis(50),
          Duration.ofMillis(500),
          Duration.ofSeconds(1));

  /// Checks a duration that a user gave.
  public static Duration positive(String name, Duration value) {
    if (value.isZero() || value.isNegative()) {
      throw new IllegalArgumentException(name + " = " + value + ", permitted: > 0");
    }
    return value;
  }
}
