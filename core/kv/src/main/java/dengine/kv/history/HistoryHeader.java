package dengine.kv.history;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/// The metadata of a stored history:
///
/// ```
/// byClient:8 oldestUncompacted:8 started:1 floor:8 oldestChanges:8 changes:8 bytes:8
/// ```
///
/// @param floor the oldest revision that can be read; [History#OFF] if there are no records
/// @param oldestChanges the oldest revision from which on all changes are recorded
/// @param changes the running total after the last record, see [LoggedChange]
/// @param bytes the other running total
public record HistoryHeader(
    Compactions compactions, long floor, long oldestChanges, long changes, long bytes) {

  /// Of a history that is off and was never compacted. It is not stored.
  public static final HistoryHeader EMPTY =
      new HistoryHeader(Compactions.NONE, History.OFF, History.OFF, 0, 0);

  public static final int BYTES = 6 * Long.BYTES + 1;

  public byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putLong(compactions.byClient())
        .putLong(compactions.oldestChanges())
        .put((byte) (compactions.started() ? 1 : 0))
        .putLong(floor)
        .putLong(oldestChanges)
        .putLong(changes)
        .putLong(bytes)
        .array();
  }

  /// Reads a header; empty if it cannot belong to a state of this revision.
  public static Optional<HistoryHeader> decode(byte[] encoded, long revision) {
    if (encoded.length != BYTES) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(encoded);
    Compactions compactions = new Compactions(in.getLong(), in.getLong(), in.get() == 1);
    HistoryHeader header =
        new HistoryHeader(compactions, in.getLong(), in.getLong(), in.getLong(), in.getLong());
    boolean hasBounds =
        header.floor == History.OFF
            ? header.oldestChanges == History.OFF
            : header.floor >= 0
                && header.floor <= revision
                && header.oldestChanges >= 0
                && header.oldestChanges <= header.floor + 1;
    boolean isValid =
        hasBounds
            && compactions.byClient() <= revision
            && compactions.oldestChanges() - 1 <= revision
            && Arrays.equals(header.encode(), encoded);
    return isValid ? Optional.of(header) : Optional.empty();
  }

  /// The position of the first record that the history needs.
  public Position start() {
    return oldestChanges > floor ? Position.endOf(floor) : Position.startOf(floor);
  }
}
