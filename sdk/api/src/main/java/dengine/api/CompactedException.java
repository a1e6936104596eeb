package dengine.api;

/// Thrown when a watch or a [RangeQuery] asks for a revision that is older than the node's history,
/// or when the node did not keep the previous values that a watch requests. The message says which.
/// Read the current state and watch from the revision of that read, or try another node.
public final class CompactedException extends RejectedException {

  private static final long serialVersionUID = 1L;
  private final long oldestRevision;

  /// Creates an exception for a revision that has been compacted.
  ///
  /// @param asked the requested start revision
  /// @param oldest the oldest revision that a watch can start from
  public CompactedException(long asked, long oldest) {
    this(
        oldest,
        "from revision = "
            + asked
            + ", permitted: >= "
            + oldest
            + "; earlier history has been compacted: read the current state and watch from"
            + " the revision of that read");
  }

  /// Creates an exception from an error that another node reported.
  ///
  /// @param oldest the oldest revision that a watch can start from
  public CompactedException(long oldest, String message) {
    super(message);
    this.oldestRevision = oldest;
  }

  /// Creates an exception for a revision that is in the history but lacks previous values.
  ///
  /// @param asked the requested start revision
  /// @param oldest the oldest revision that a watch with previous values can start from
  public static CompactedException withoutPreviousValues(long asked, long oldest) {
    return new CompactedException(
        oldest,
        "from revision = "
            + asked
            + " with previous values, permitted: >= "
            + oldest
            + "; a node keeps previous values only while a watch asks for them, and has none"
            + " for older changes: start from now (from revision 0), or watch without"
            + " previous values");
  }

  /// The oldest revision that this node can read, or start this kind of watch from; 0 if the node
  /// can only read the current revision.
  public long oldestRevision() {
    return oldestRevision;
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.STALE_OPERATION;
  }
}
