package dengine.grpc.call;

import com.google.gson.JsonObject;
import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.DEngineException;
import dengine.api.EngineStoppedException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.NotFoundException;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.PermissionDeniedException;
import dengine.api.QuotaExceededException;
import dengine.api.RateLimitedException;
import dengine.api.SnapshotFailedException;
import dengine.engine.spi.StorageException;
import dengine.proto.error.ErrorCode;
import dengine.proto.error.ErrorMetadata;
import dengine.proto.v1.Failure;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/// The failure of a call, in every form the wire has for it. `docs/wire.md` has the table.
///
/// @param code the error's number
/// @param rejected whether the call certainly has no effect and never will
/// @param inBody whether a response with an error field reports it there; otherwise the status does
/// @param status the gRPC status for calls without an error field, or when it must not be used
/// @param metadata hints: the leader, when to try again
/// @param message what happened, for people
/// @param leaseMissing whether the lease of the request has ended
/// @param sessionEnded whether the session of a numbered write has ended
/// @param oldestRevision that can be read, if the request was for an older one
public record WireError(
    ErrorCode code,
    boolean rejected,
    boolean inBody,
    Status.Code status,
    ErrorMetadata metadata,
    String message,
    boolean leaseMissing,
    boolean sessionEnded,
    long oldestRevision) {

  /// The trailer in which clients of the original d-engine look for the leader.
  public static final Metadata.Key<String> LEADER_TRAILER =
      Metadata.Key.of("x-raft-leader", Metadata.ASCII_STRING_MARSHALLER);

  /// The trailer with a [Failure].
  public static final Metadata.Key<byte[]> FAILURE_TRAILER =
      Metadata.Key.of("dengine-failure-bin", Metadata.BINARY_BYTE_MARSHALLER);

  public static WireError of(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof StorageException) {
      System.getLogger(WireError.class.getName())
          .log(System.Logger.Level.ERROR, "a call could not read the node's state", cause);
      // This code makes clients try another node.
      return of(new EngineStoppedException("the node cannot read its state", cause));
    }
    return cause instanceof DEngineException known ? of(known) : unexpected(cause);
  }

  private static WireError of(DEngineException failure) {
    String message = String.valueOf(failure.getMessage());
    ErrorMetadata.Builder hints = ErrorMetadata.newBuilder().setDebugMessage(message);
    return switch (failure) {
      case NotLeaderException e -> {
        e.leaderId().ifPresent(id -> hints.setLeaderId(Integer.toString(id)));
        e.leaderAddress().ifPresent(hints::setLeaderAddress);
        // Clients of the original follow the leader that the body names. Without one they need the
        // status, by which they ask the next node.
        boolean isKnown = e.leaderId().isPresent();
        yield rejected(ErrorCode.NOT_LEADER, isKnown, Status.Code.FAILED_PRECONDITION, hints);
      }
      case PermissionDeniedException e -> denied(e, hints);
      case NotFoundException e ->
          rejected(ErrorCode.KEY_NOT_EXIST, false, Status.Code.NOT_FOUND, hints)
              .withMissing(e.isLease(), e.isSession());
      case InvalidRequestException e ->
          rejected(ErrorCode.INVALID_REQUEST, false, Status.Code.INVALID_ARGUMENT, hints);
      case QuotaExceededException e ->
          rejected(ErrorCode.DISK_FULL, false, Status.Code.RESOURCE_EXHAUSTED, hints);
      case RateLimitedException e ->
          rejected(
              ErrorCode.RATE_LIMITED,
              true,
              Status.Code.RESOURCE_EXHAUSTED,
              hints.setRetryAfterMs(Math.max(1, e.retryAfter().toMillis())));
      case ClusterUnavailableException e ->
          rejected(ErrorCode.CLUSTER_UNAVAILABLE, true, Status.Code.UNAVAILABLE, hints);
      case CompactedException e ->
          rejected(ErrorCode.STALE_OPERATION, false, Status.Code.OUT_OF_RANGE, hints)
              .withOldestRevision(e.oldestRevision());
      case MembershipChangeRefusedException e ->
          switch (e.reason()) {
            case CHANGE_IN_PROGRESS ->
                rejected(ErrorCode.RETRY_REQUIRED, false, Status.Code.ABORTED, hints);
            case WOULD_LOSE_QUORUM ->
                rejected(ErrorCode.PROPOSE_FAILED, false, Status.Code.FAILED_PRECONDITION, hints);
          };
      case SnapshotFailedException e ->
          rejected(ErrorCode.STORAGE_IO_ERROR, false, Status.Code.FAILED_PRECONDITION, hints);
      case OutcomeUnknownException e ->
          unknown(ErrorCode.CONNECTION_TIMEOUT, Status.Code.DEADLINE_EXCEEDED, hints);
      // The engine throws it only for commands that certainly are in no log. So a rolling restart
      // leaves no outcome unknown.
      case ClosedException e ->
          rejected(ErrorCode.CLUSTER_UNAVAILABLE, false, Status.Code.UNAVAILABLE, hints);
      case EngineStoppedException e ->
          unknown(ErrorCode.STORAGE_IO_ERROR, Status.Code.UNAVAILABLE, hints);
    };
  }

  private static WireError denied(PermissionDeniedException e, ErrorMetadata.Builder hints) {
    Status.Code status =
        e.isSignInNeeded() ? Status.Code.UNAUTHENTICATED : Status.Code.PERMISSION_DENIED;
    return rejected(ErrorCode.STORAGE_PERMISSION_DENIED, false, status, hints);
  }

  /// A bug of the server: the cause is logged here, and the client learns no more than that.
  private static WireError unexpected(Throwable cause) {
    System.getLogger(WireError.class.getName())
        .log(System.Logger.Level.ERROR, "a call failed with an unexpected exception", cause);
    return unknown(
        ErrorCode.GENERAL,
        Status.Code.INTERNAL,
        ErrorMetadata.newBuilder().setDebugMessage("internal error, see the server's log"));
  }

  private static WireError rejected(
      ErrorCode code, boolean inBody, Status.Code status, ErrorMetadata.Builder hints) {
    return new WireError(
        code, true, inBody, status, hints.build(), hints.getDebugMessage(), false, false, 0);
  }

  private WireError withMissing(boolean lease, boolean session) {
    return new WireError(code, rejected, inBody, status, metadata, message, lease, session, 0);
  }

  private WireError withOldestRevision(long oldest) {
    return new WireError(code, rejected, inBody, status, metadata, message, false, false, oldest);
  }

  private static WireError unknown(
      ErrorCode code, Status.Code status, ErrorMetadata.Builder hints) {
    return new WireError(
        code, false, false, status, hints.build(), hints.getDebugMessage(), false, false, 0);
  }

  /// As a gRPC status, with a [Failure] and, if it is known, the leader in the trailers.
  public StatusRuntimeException asDetailedStatus() {
    Metadata trailers = leaderTrailer();
    trailers.put(FAILURE_TRAILER, asFailure().toByteArray());
    return status.toStatus().withDescription(message).asRuntimeException(trailers);
  }

  /// The trailers of another node's answer that may be passed on. The others belong to its
  /// connection.
  public static Metadata ownTrailers(@Nullable Metadata trailers) {
    Metadata own = new Metadata();
    if (trailers != null) {
      own.merge(trailers, Set.of(LEADER_TRAILER, FAILURE_TRAILER));
    }
    return own;
  }

  private Metadata leaderTrailer() {
    Metadata trailers = new Metadata();
    if (metadata.hasLeaderId()) {
      JsonObject leader = new JsonObject();
      leader.addProperty("leader_id", Long.parseLong(metadata.getLeaderId()));
      leader.addProperty("address", metadata.getLeaderAddress());
      trailers.put(LEADER_TRAILER, leader.toString());
    }
    return trailers;
  }

  /// As a reply of the session stream.
  public Failure asFailure() {
    return Failure.newBuilder()
        .setOutcome(rejected ? Failure.Outcome.OUTCOME_REJECTED : Failure.Outcome.OUTCOME_UNKNOWN)
        .setCode(code)
        .setMetadata(metadata)
        .setMessage(message)
        .setSignInNeeded(status == Status.Code.UNAUTHENTICATED)
        .setLeaseMissing(leaseMissing)
        .setSessionEnded(sessionEnded)
        .setOldestRevision(oldestRevision)
        .build();
  }
}
