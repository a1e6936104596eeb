package dengine.grpc.call;

import static dengine.api.spi.Arguments.require;

import dengine.api.ReadPolicy;
import dengine.proto.client.ReadConsistencyPolicy;
import java.time.Duration;

/// The defaults and limits of the client services.
///
/// @param defaultPolicy consistency of a read that names none
/// @param allowClientOverride whether a read may name another policy than `defaultPolicy`
/// @param defaultDeadline timeout of a call without a deadline
/// @param maxDeadline longest timeout of any call, whatever its deadline, except for taking a
///     snapshot; also the longest time in which the receiver of a snapshot may read nothing
/// @param maxInFlight the maximum number of commands of one session that are being processed or
///     whose replies wait to be read
/// @param maxInFlightBytes the maximum size in bytes of those commands and replies; beyond it no
///     further command starts
/// @param maxValueBytes the maximum size in bytes of a value that the store accepts, sent to
///     clients; 0 if the limit is not disclosed to them
public record ServiceOptions(
    ReadPolicy defaultPolicy,
    boolean allowClientOverride,
    Duration defaultDeadline,
    Duration maxDeadline,
    int maxInFlight,
    long maxInFlightBytes,
    int maxValueBytes) {

  /// Linearizable reads, clients may override; 5 s, at most 60 s; 8192 commands, 32 MiB per
  /// session.
  public static final ServiceOptions DEFAULT =
      new ServiceOptions(
          ReadPolicy.LINEARIZABLE,
          true,
          Duration.ofSeconds(5),
          Duration.ofSeconds(60),
          8192,
          32L << 20,
          0);

  public ServiceOptions {
    require(defaultDeadline.toMillis() >= 1, "defaultDeadline", defaultDeadline, ">= 1 ms");
    require(
        maxDeadline.compareTo(defaultDeadline) >= 0,
        "maxDeadline",
        maxDeadline,
        ">= defaultDeadline (" + defaultDeadline + ")");
    require(maxInFlight >= 1, "maxInFlight", maxInFlight, ">= 1");
    require(maxInFlightBytes >= 1, "maxInFlightBytes", maxInFlightBytes, ">= 1");
    require(maxValueBytes >= 0, "maxValueBytes", maxValueBytes, ">= 0");
  }

  /// The same with these bounds for each session.
  public ServiceOptions withSessionBounds(int commands, long bytes) {
    return new ServiceOptions(
        defaultPolicy,
        allowClientOverride,
        defaultDeadline,
        maxDeadline,
        commands,
        bytes,
        maxValueBytes);
  }

  /// The policy of a read that names one. An unknown number, from a later version, counts as
  /// absent.
  ReadPolicy readPolicy(ReadConsistencyPolicy asked) {
    if (!allowClientOverride) {
      return defaultPolicy;
    }
    return switch (asked) {
      case READ_CONSISTENCY_POLICY_LEASE_READ -> ReadPolicy.LEASE;
      case READ_CONSISTENCY_POLICY_LINEARIZABLE_READ -> ReadPolicy.LINEARIZABLE;
      case READ_CONSISTENCY_POLICY_EVENTUAL_CONSISTENCY -> ReadPolicy.EVENTUAL;
      case UNRECOGNIZED -> defaultPolicy;
    };
  }

  /// The policy of a read. On the wire 0 is LEASE, so presence decides, not the value.
  public ReadPolicy readPolicy(boolean present, ReadConsistencyPolicy asked) {
    return present ? readPolicy(asked) : defaultPolicy;
  }

  /// The timeout of a call whose caller asks for this much.
  public Duration capped(Duration asked) {
    // A deadline that has passed still needs a positive duration here; the call then times out at
    // once.
    Duration least = asked.isPositive() ? asked : Duration.ofNanos(1);
    return least.compareTo(maxDeadline) < 0 ? least : maxDeadline;
  }
}
