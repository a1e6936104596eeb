package dengine.api;

/// Error codes on the wire, the same as in the original d-engine.
///
/// In Java, all subclasses of [InvalidRequestException] report [#INVALID_REQUEST], even those that
/// have a code of their own on the wire.
public enum ErrorCode {
  /// The request succeeded.
  SUCCESS(0),
  /// The outcome of a write is unknown, for example after a timeout; see [OutcomeUnknownException].
  CONNECTION_TIMEOUT(1001),
  /// Defined by the original protocol; d-engine does not send it.
  INVALID_ADDRESS(1002),
  /// Defined by the original protocol; d-engine does not send it.
  LEADER_CHANGED(1003),
  /// Defined by the original protocol; d-engine does not send it.
  JOIN_ERROR(1004),
  /// Defined by the original protocol; d-engine does not send it.
  INVALID_RESPONSE(2001),
  /// Defined by the original protocol; d-engine does not send it.
  VERSION_MISMATCH(2002),
  /// A write would exceed a quota; see [QuotaExceededException].
  DISK_FULL(3001),
  /// Defined by the original protocol; d-engine does not send it.
  DATA_CORRUPTION(3002),
  /// The engine stopped because of a failure, or a snapshot failed; see [EngineStoppedException]
  /// and [SnapshotFailedException].
  STORAGE_IO_ERROR(3003),
  /// The caller is not authenticated, or lacks a permission; see [PermissionDeniedException].
  STORAGE_PERMISSION_DENIED(3004),
  /// Something that the request names, such as a lease, does not exist; see [NotFoundException].
  KEY_NOT_EXIST(3005),
  /// The node is not the leader; see [NotLeaderException].
  NOT_LEADER(4001),
  /// The requested revision has been compacted; see [CompactedException].
  STALE_OPERATION(4002),
  /// The request is malformed or exceeds a limit; see [InvalidRequestException].
  INVALID_REQUEST(4003),
  /// The node is overloaded; see [RateLimitedException].
  RATE_LIMITED(4004),
  /// The cluster cannot serve the request now; see [ClusterUnavailableException].
  CLUSTER_UNAVAILABLE(4005),
  /// A membership change would lose the quorum; see [MembershipChangeRefusedException].
  PROPOSE_FAILED(4006),
  /// Defined by the original protocol; d-engine does not send it.
  TERM_OUTDATED(4007),
  /// Another membership change is in progress; see [MembershipChangeRefusedException].
  RETRY_REQUIRED(4008),
  /// A watch was canceled because its consumer fell behind.
  WATCH_BUFFER_OVERFLOW(5001),
  /// An internal error of the server. In Java, [ClosedException] also reports it.
  GENERAL(8888),
  /// A failure that has no other code.
  UNCATEGORIZED(9999);

  private final int number;

  ErrorCode(int number) {
    this.number = number;
  }

  /// The number on the wire.
  public int number() {
    return number;
  }
}
