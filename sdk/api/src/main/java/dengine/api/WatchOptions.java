package dengine.api;

/// Options of a watch: `WatchOptions.DEFAULT.from(revision).withPreviousValues()`.
///
/// @param fromRevision first revision whose changes are delivered; 0 for changes from now on
/// @param previousValues whether each change has the value before it
/// @param bufferSize most events that may wait to be taken, 1 to [#LARGEST_BUFFER]; 0 for the
///     node's configured number, which is also the largest it grants
public record WatchOptions(long fromRevision, boolean previousValues, int bufferSize) {

  /// The largest buffer of any watch, in events.
  public static final int LARGEST_BUFFER = 1 << 20;

  /// Changes from now on, without previous values.
  public static final WatchOptions DEFAULT = new WatchOptions(0, false, 0);

  public WatchOptions {
    if (fromRevision < 0) {
      throw new InvalidRequestException("from revision", fromRevision, ">= 0");
    }
    if (bufferSize < 0 || bufferSize > LARGEST_BUFFER) {
      throw new InvalidRequestException("buffer size", bufferSize, "0 to " + LARGEST_BUFFER);
    }
  }

  /// These options, beginning with the changes of this revision. A node keeps a bounded history of
  /// the latest changes; an older revision is refused, see [CompactedException]. A future revision
  /// is accepted, however far it is: the watch begins and delivers nothing before it. A revision of
  /// another cluster may so lead to a long silence; compare it with the revision of a read.
  public WatchOptions from(long revision) {
    return new WatchOptions(revision, previousValues, bufferSize);
  }

  /// These options with the value before each change. A node keeps previous values only while a
  /// watch asks for them, so a watch with previous values that starts in the past may be refused
  /// where one without them is not.
  public WatchOptions withPreviousValues() {
    return new WatchOptions(fromRevision, true, bufferSize);
  }

  /// These options with room for this many waiting events, limited by the node's own setting
  /// (`raft.watch.watcher_buffer_size`, or `EngineConfig.withWatch`).
  public WatchOptions bufferSize(int events) {
    return new WatchOptions(fromRevision, previousValues, events);
  }
}
