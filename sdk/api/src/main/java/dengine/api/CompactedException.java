package dengine.api;

/// A watch was to start from a revision, or a [RangeQuery] to read at one, that the node's history
/// does not reach back to; or the node did not keep the previous values that a watch wants. The
/// message says which. Read the present state and watch from the revision of that read, or ask
/// another node.
public final class CompactedException extends RejectedException {

  private static final long serialVersionUID = 1L;
  private final long oldestRevision;

  /// The history no longer reaches back so far.
  ///
  /// @param asked revision to start from
  /// @param oldest revision that a watch can start from
  public CompactedException(long asked, long oldest) {
    this(
        oldest,
        "from revision = "
            + asked
            + ", permitted: >= "
            + oldest
            + "; the history of what came before is gone: read what is there now and watch from"
            + " the revision of that read");
  }

  /// Reported by another node.
  ///
  /// @param oldest revision that a watch can start from
  public CompactedException(long oldest, String message) {
    super(message);
    this.oldestRevision = oldest;
  }

  /// The history reaches back far enough, but without previous values.
  ///
  /// @param asked revision to start from
  /// @param oldest revision that a watch with previous values can start from
  public static CompactedException withoutPreviousValues(long asked, long oldest) {
    return new CompactedException(
        oldest,
        "from revision = "
            + asked
            + " with previous values, permitted: >= "
            + oldest
            + "; a node keeps previous values only while a watch asks for them, and has none of"
            + " older changes: start from now (from revision 0), or watch without previous values");
  }

  /// The oldest revision that a watch of this kind on this node can start from, or that can be
  /// read; 0 if the node can read the present one only.
  public long oldestRevision() {
    return oldestRevision;
  }

  @Override
  public ErrorCode code() {
    return ErrorCode.STALE_OPERATION;
  }
}
