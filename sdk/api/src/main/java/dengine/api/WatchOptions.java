package dengine.api;

/// Options for a watch, such as `WatchOptions.DEFAULT.from(revision).withPreviousValues()`.
///
/// @param fromRevision first revision whose changes are delivered; 0 for changes from now on
/// @param previousValues whether each change includes the previous value
/// @param bufferSize the maximum number of buffered events, 1 to [#LARGEST_BUFFER]; 0 for the
///     node's configured size, which is also the largest it allows
public record WatchOptions(long fromRevision, boolean previousValues, int bufferSize) {

  /// The largest buffer of any watch, in events.
  public static final int LARGEST_BUFFER = 1 << 20;

  /// Changes from now on, without previous values.
  public static final WatchOptions DEFAULT = new WatchOptions(0, false, 0);

  /// Throws [InvalidRequestException] if `fromRevision` is negative or `bufferSize` is out of
  /// range.
  public WatchOptions {
    if (fromRevision < 0) {
      throw new InvalidRequestException("from revision", fromRevision, ">= 0");
    }
    if (bufferSize < 0 || bufferSize > LARGEST_BUFFER) {
      throw new InvalidRequestException("buffer size", bufferSize, "0 to " + LARGEST_BUFFER);
    }
  }

  /// Returns a copy that starts at this revision, inclusive. A node keeps a bounded history, and
  /// rejects an older revision with [CompactedException]. Any future revision is accepted, and the
  /// watch delivers nothing until it is reached. A revision from another cluster can therefore
  /// leave the watch silent for a long time; check it against the revision of a read.
  public WatchOptions from(long revision) {
    return new WatchOptions(revision, previousValues, bufferSize);
  }

  /// Returns a copy that includes the previous value in each change. A node keeps previous values
  /// only while a watch asks for them, so a watch with previous values that starts in the past may
  /// be rejected even if one without them would be accepted.
  public WatchOptions withPreviousValues() {
    return new WatchOptions(fromRevision, true, bufferSize);
  }

  /// Returns a copy that buffers up to this many events, limited by the node's own setting
  /// (`raft.watch.watcher_buffer_size`, or `EngineConfig.withWatch`).
  public WatchOptions bufferSize(int events) {
    return new WatchOptions(fromRevision, previousValues, events);
  }
}
