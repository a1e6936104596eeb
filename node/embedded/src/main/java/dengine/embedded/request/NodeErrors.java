package dengine.embedded.request;

import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.ClusterVersionException;
import dengine.api.DEngineException;
import dengine.api.EngineStoppedException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.MembershipChangeRefusedException.Reason;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.QuotaExceededException;
import dengine.api.RateLimitedException;
import dengine.api.RejectedException;
import dengine.api.ResultUnavailableException;
import dengine.engine.NodeException;
import dengine.engine.replica.SupportedVersions;
import dengine.grpc.call.ResponseUnavailableException;
import dengine.kv.dedup.EvictedResult;
import dengine.raft.Refusal;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;

/// Translates the node's failures to exceptions of the API, and counts them. Any thread.
public final class NodeErrors {

  /// Long enough for a full queue to drain considerably.
  private static final Duration RETRY_AFTER = Duration.ofMillis(20);

  private static final double MEBIBYTE = 1 << 20;

  private final ClusterView cluster;
  private final LongAdder overloaded = new LongAdder();
  private final LongAdder notLeader = new LongAdder();
  private final LongAdder unavailable = new LongAdder();
  private final LongAdder unknown = new LongAdder();
  private final LongAdder other = new LongAdder();

  public NodeErrors(ClusterView cluster) {
    this.cluster = cluster;
  }

  /// Receives the numbers of failures.
  public interface Counts<T> {
    T of(long overloaded, long notLeader, long unavailable, long unknown, long other);
  }

  /// Failures so far.
  public <T> T counted(Counts<T> counts) {
    return counts.of(
        overloaded.sum(), notLeader.sum(), unavailable.sum(), unknown.sum(), other.sum());
  }

  /// Makes a blocking call to the node, and translates its failure.
  public <T> T call(Supplier<T> call) {
    try {
      return call.get();
    } catch (NodeException failure) {
      throw toException(failure);
    }
  }

  /// The same for a call without a result.
  public void run(Runnable call) {
    try {
      call.run();
    } catch (NodeException failure) {
      throw toException(failure);
    }
  }

  public DEngineException toException(NodeException failure) {
    boolean lacksLeader =
        failure instanceof NodeException.DeadlinePassed
            || (failure instanceof NodeException.Refused refused
                && refused.refusal() instanceof Refusal.NotLeader);
    Optional<String> awaited = lacksLeader ? cluster.awaitedMembers() : Optional.empty();
    DEngineException exception =
        awaited.isPresent()
            ? new ClusterUnavailableException(awaited.get(), failure)
            : translated(failure);
    counter(exception).increment();
    return exception;
  }

  /// The error of a read that went through the log: whatever became of it, it changed nothing.
  static ClusterUnavailableException ofRead(OutcomeUnknownException unknown) {
    return new ClusterUnavailableException(String.valueOf(unknown.getMessage()), unknown);
  }

  /// The error of an `EVENTUAL` read that waited for a restarted node to catch up.
  DEngineException ofCatchingUp(NodeException failure, int node) {
    DEngineException exception = toException(failure);
    return exception instanceof ClusterUnavailableException
        ? notCaughtUp(node, messageOf(failure))
        : exception;
  }

  static ClusterUnavailableException notCaughtUp(int node, String cause) {
    return new ClusterUnavailableException(
        ("node %d has not caught up since its start (%s), so its data may be older than what it"
                + " served before; use another node, or start a majority of the nodes")
            .formatted(node, cause));
  }

  private LongAdder counter(DEngineException exception) {
    return switch (exception) {
      case RateLimitedException unused -> overloaded;
      case NotLeaderException unused -> notLeader;
      case ClusterUnavailableException unused -> unavailable;
      case OutcomeUnknownException unused -> unknown;
      case RejectedException unused -> other;
      case ClosedException unused -> other;
      case EngineStoppedException unused -> other;
    };
  }

  private DEngineException translated(NodeException failure) {
    return switch (failure) {
      case NodeException.QuotaExceeded full -> new QuotaExceededException(message(full));
      case NodeException.Refused rejected -> toException(rejected.refusal());
      case NodeException.ResultUnavailable applied ->
          new ResultUnavailableException(messageOf(applied), applied);
      case NodeException.OutcomeUnknown unknown ->
          new OutcomeUnknownException(messageOf(unknown), unknown);
      case NodeException.DeadlinePassed late ->
          new ClusterUnavailableException(messageOf(late), late);
      case NodeException.Stopped stopped -> {
        Throwable cause = stopped.getCause();
        yield cause == null
            ? new ClosedException("the engine")
            : new EngineStoppedException(messageOf(stopped), cause);
      }
    };
  }

  private static String message(NodeException.QuotaExceeded full) {
    return ("the data on node %d has reached its limit for this write:"
            + " %.1f of %.1f MiB; delete data, or raise the limit on all nodes"
            + " (limits.max_data_size for the key-value store,"
            + " which the heap or the disk must also hold)")
        .formatted(
            full.node(),
            full.capacity().usedBytes() / MEBIBYTE,
            full.capacity().limitBytes() / MEBIBYTE);
  }

  private DEngineException toException(Refusal rejection) {
    return switch (rejection) {
      case Refusal.NotLeader(int leader) ->
          new NotLeaderException(leader, leader == 0 ? "" : cluster.address(leader));
      case Refusal.Overloaded(String limit) when limit.startsWith(SupportedVersions.LIMIT) ->
          new ClusterVersionException(limit);
      case Refusal.Overloaded(String limit) ->
          new RateLimitedException("the engine is at its limit " + limit, RETRY_AFTER);
      case Refusal.Transferring(int to) ->
          new ClusterUnavailableException("leadership is being transferred to node " + to);
      case Refusal.ChangeInProgress(String what) ->
          new MembershipChangeRefusedException(Reason.CHANGE_IN_PROGRESS, what);
      case Refusal.WouldLoseQuorum(String why) ->
          new MembershipChangeRefusedException(Reason.WOULD_LOSE_QUORUM, why);
      case Refusal.TooLarge(int bytes, int max) ->
          new InvalidRequestException("command bytes", bytes, "0 to " + max);
      case Refusal.Invalid(String why) -> new InvalidRequestException(why);
      case Refusal.Stopped() -> new ClosedException("the engine");
    };
  }

  private static String messageOf(NodeException failure) {
    return Objects.requireNonNullElse(failure.getMessage(), "no reason given");
  }

  static OutcomeUnknownException of(EvictedResult known) {
    return ResponseUnavailableException.afterWrite(
        "the transaction was applied at revision "
            + known.revision()
            + (known.succeeded() ? ", its conditions were true" : ", a condition was false")
            + ", but its read results are no longer cached, or exceed 1/16 of the"
            + " memory budget (by default the heap)");
  }
}
