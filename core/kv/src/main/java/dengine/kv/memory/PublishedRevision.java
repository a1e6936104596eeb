package dengine.kv.memory;

/// The store at one revision, as readers see it. The writer publishes one after each batch; a
/// reader loads it once and works at it.
///
/// @param revision log index of the last applied entry
/// @param time cluster time of the last applied entry in milliseconds
/// @param keys the ordered index at this revision
/// @param count number of keys, expired ones included that are not removed yet
/// @param liveBytes bytes of the newest records
/// @param heldBytes bytes of the arrays that hold records
/// @param indexBytes bytes of the indexes, roughly
/// @param nextDeadline cluster time at which the next key expires, [Long#MAX_VALUE] if none does;
///     not after `time` if expired keys are left
/// @param leasesDigest see [dengine.kv.lease.LeaseTable#digest]
/// @param recordSum see [dengine.kv.encoding.RecordSum]
record PublishedRevision(
    long revision,
    long time,
    OrderedIndex.Node keys,
    long count,
    long liveBytes,
    long heldBytes,
    long indexBytes,
    long nextDeadline,
    long leasesDigest,
    long recordSum) {

  static final PublishedRevision EMPTY =
      new PublishedRevision(0, 0, OrderedIndex.Leaf.EMPTY, 0, 0, 0, 0, Long.MAX_VALUE, 0, 0);

  /// See [dengine.engine.spi.StateMachine#digest].
  long digest() {
    return recordSum + leasesDigest;
  }

  /// Whether a record has expired at this revision, and no reader may see it.
  boolean hasExpired(byte[] slab, int at) {
    return nextDeadline <= time && RecordLayout.hasExpired(slab, at, time);
  }
}
