package dengine.rocksdb;

import dengine.engine.spi.StorageException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The applied index with its term and time, whose state the database is, and totals. Stored in the
/// same write as the changes of a batch, so that the two never disagree.
///
/// @param owner the node whose state it is
/// @param revision log index of the last applied entry
/// @param term of that entry; 0 if it is unknown
/// @param time cluster time of that entry in milliseconds
/// @param keys number of keys
/// @param liveBytes bytes of keys and stored values
record AppliedPosition(
    Owner owner, long revision, long term, long time, long keys, long liveBytes) {

  /// A node and its data directory.
  ///
  /// @param cluster 0 if the owner is unknown
  record Owner(long cluster, int node, long incarnation) {
    static final Owner UNKNOWN = new Owner(0, 0, 0);
  }

  /// The database's key for it.
  static final byte[] KEY = {0};

  static final AppliedPosition EMPTY = new AppliedPosition(Owner.UNKNOWN, 0, 0, 0, 0, 0);

  /// The current format. The second one had another [DeadlineIndex].
  private static final byte FORMAT = 3;

  /// The same of a state with leases, which earlier releases cannot read.
  private static final byte WITH_LEASES = 4;

  private static final int BYTES = 1 + 5 * Long.BYTES + 2 * Long.BYTES + Integer.BYTES;

  /// Has neither owner nor term.
  private static final byte FIRST_FORMAT = 1;

  private static final int FIRST_BYTES = 1 + 4 * Long.BYTES;

  /// @param hasLeases whether the state has leases
  byte[] encode(boolean hasLeases) {
    return ByteBuffer.allocate(BYTES)
        .put(hasLeases ? WITH_LEASES : FORMAT)
        .putLong(revision)
        .putLong(time)
        .putLong(keys)
        .putLong(liveBytes)
        .putLong(term)
        .putLong(owner.cluster)
        .putInt(owner.node)
        .putLong(owner.incarnation)
        .array();
  }

  /// Whether an earlier version wrote the database, in a format that this one cannot read in all
  /// parts. Such a state has no owner, so the engine builds it again.
  static boolean isOutdated(byte @Nullable [] stored) {
    return stored != null && stored.length > 0 && stored[0] < FORMAT;
  }

  /// Reads what [#encode] wrote.
  ///
  /// @param stored null in a new database
  static AppliedPosition decode(byte @Nullable [] stored, Path where) {
    if (stored == null) {
      return EMPTY;
    }
    int format = stored.length == 0 ? FORMAT : stored[0] & 0xff;
    if (format < FIRST_FORMAT || format > WITH_LEASES) {
      throw new StorageException.ForeignFormat(
          where, Integer.toString(format), FIRST_FORMAT + " to " + WITH_LEASES);
    }
    boolean first = format == FIRST_FORMAT;
    if (stored.length != (first ? FIRST_BYTES : BYTES)) {
      throw RocksErrors.damaged(where, "an applied index of " + stored.length + " bytes");
    }
    ByteBuffer in = ByteBuffer.wrap(stored, 1, stored.length - 1);
    long revision = in.getLong();
    long time = in.getLong();
    long keys = in.getLong();
    long liveBytes = in.getLong();
    if (first) {
      return new AppliedPosition(Owner.UNKNOWN, revision, 0, time, keys, liveBytes);
    }
    long term = in.getLong();
    Owner owner =
        format >= FORMAT
            ? new Owner(in.getLong(), in.getInt(), in.getLong())
            : Owner.UNKNOWN; // so that the engine builds the state again
    return new AppliedPosition(owner, revision, term, time, keys, liveBytes);
  }
}
