package dengine.client.connection;

import com.google.protobuf.InvalidProtocolBufferException;
import dengine.api.ClusterUnavailableException;
import dengine.api.ClusterVersionException;
import dengine.api.CompactedException;
import dengine.api.DEngineException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.MembershipChangeRefusedException.Reason;
import dengine.api.NotFoundException;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.QuotaExceededException;
import dengine.api.RateLimitedException;
import dengine.api.ResultUnavailableException;
import dengine.api.SnapshotFailedException;
import dengine.proto.error.ErrorMetadata;
import dengine.proto.v1.Failure;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Converts failures on the wire to exceptions of the API.
public final class WireErrors {

  private static final Metadata.Key<byte[]> FAILURE_TRAILER =
      Metadata.Key.of("dengine-failure-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private WireErrors() {}

  /// @param write whether the failed call is a write: only then its outcome can be unknown
  static DEngineException toException(Failure failure, boolean write) {
    ErrorMetadata hints = failure.getMetadata();
    String message = failure.getMessage();
    if (write && failure.getResultUnavailable()) {
      return new ResultUnavailableException(message);
    }
    if (failure.getOutcome() != Failure.Outcome.OUTCOME_REJECTED) {
      String detail = message + " (" + failure.getCode() + ")";
      return write ? new OutcomeUnknownException(detail) : new ClusterUnavailableException(detail);
    }
    return switch (failure.getCode()) {
      case NOT_LEADER -> new NotLeaderException(leaderId(hints), hints.getLeaderAddress());
      case INVALID_REQUEST -> new InvalidRequestException(message);
      case KEY_NOT_EXIST ->
          failure.getSessionEnded()
              ? NotFoundException.session(0)
              : NotFoundException.of(message, failure.getLeaseMissing());
      case STALE_OPERATION -> new CompactedException(failure.getOldestRevision(), message);
      case STORAGE_PERMISSION_DENIED ->
          new PermissionDeniedException(message, failure.getSignInNeeded());
      case DISK_FULL -> new QuotaExceededException(message);
      case RATE_LIMITED ->
          new RateLimitedException(
              withoutHint(message), Duration.ofMillis(Math.max(1, hints.getRetryAfterMs())));
      case RETRY_REQUIRED ->
          new MembershipChangeRefusedException(Reason.CHANGE_IN_PROGRESS, message);
      case PROPOSE_FAILED ->
          new MembershipChangeRefusedException(Reason.WOULD_LOSE_QUORUM, message);
      case STORAGE_IO_ERROR -> new SnapshotFailedException(message);
      default ->
          failure.getClusterVersionTooOld()
              ? new ClusterVersionException(message)
              : new ClusterUnavailableException(message);
    };
  }

  /// The name of the limit, without the advice that the exception will add again.
  private static String withoutHint(String message) {
    int hint = message.lastIndexOf("; try again in ");
    String bound = hint < 0 ? message : message.substring(0, hint);
    return bound.isEmpty() ? "the server is overloaded" : bound;
  }

  /// The failure in the trailers of a gRPC call; null if there is none.
  static @Nullable Failure failure(StatusRuntimeException ended) {
    Metadata trailers = ended.getTrailers();
    byte[] encoded = trailers == null ? null : trailers.get(FAILURE_TRAILER);
    try {
      return encoded == null ? null : Failure.parseFrom(encoded);
    } catch (InvalidProtocolBufferException e) {
      return null; // the status alone has to do
    }
  }

  /// Converts the status of a gRPC call.
  ///
  /// @param change whether the failed call is a change: only then its outcome can be unknown
  public static DEngineException toException(StatusRuntimeException ended, boolean change) {
    Status status = ended.getStatus();
    Failure failure = failure(ended);
    if (failure != null) {
      return toException(failure, change);
    }
    // The reason of a failed connection, such as "Connection refused", is in the cause only.
    String cause = status.getCause() == null ? "" : " (" + status.getCause().getMessage() + ")";
    String message = status.getCode() + " " + status.getDescription() + cause;
    return switch (status.getCode()) {
      case INVALID_ARGUMENT -> new InvalidRequestException(message);
      case PERMISSION_DENIED, UNAUTHENTICATED ->
          new PermissionDeniedException(
              String.valueOf(status.getDescription()),
              status.getCode() == Status.Code.UNAUTHENTICATED);
      case UNIMPLEMENTED ->
          new ClusterUnavailableException(
              "the server does not support this call; it may be an embedded engine: " + message);
      default ->
          change
              ? new OutcomeUnknownException(message, ended)
              : new ClusterUnavailableException(message, ended);
    };
  }

  private static int leaderId(ErrorMetadata hints) {
    try {
      return hints.hasLeaderId() ? Integer.parseInt(hints.getLeaderId()) : 0;
    } catch (NumberFormatException e) {
      return 0;
    }
  }
}
