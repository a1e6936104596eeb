package dengine.tables.runner;

import dengine.kv.rows.RowBatch;
import dengine.kv.rows.RowBatch.Write;
import dengine.tables.schema.Fields;
import dengine.tables.transaction.Keys;
import dengine.tables.transaction.RowReader;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// What one batch has done to the tables of a mirrored service, as the [MirrorLog] stores it.
///
/// Format: `m revision:8` has `origin:8 generation:8 total:8 time:8`, and then the writes of rows
/// as [RowBatch] has them.
///
/// @param origin of the epoch, see [EventIds]. It tells apart two histories that share a revision
/// @param generation rises when all mirrors must start over, and is at most the revision of its
///     first record; negative once mirroring has ended
/// @param total the [weight][#weightOf] of this record and all earlier ones
/// @param time of day, in milliseconds
/// @param stored the whole value
@SuppressWarnings("ArrayRecordComponent") // records are never compared
public record ChangeRecord(
    long revision, long origin, long generation, long total, long time, byte[] stored) {

  /// The length of the fields before the writes.
  public static final int HEADER_BYTES = 4 * Long.BYTES;

  /// The key of an empty row, which a restore leaves in place of the records if the new cluster
  /// repeats the revisions of the old one.
  public static final byte REVISIONS_REPEAT = 'l';

  /// What the key of a record and its place in the store take.
  private static final int OVERHEAD_BYTES = 100;

  private static final byte[] START = Keys.of(RowBatch.CHANGES);
  private static final byte[] END = Keys.endOf(START);

  private static @Nullable ChangeRecord of(@Nullable Write row) {
    return row == null ? null : of(row.key, Objects.requireNonNull(row.value));
  }

  private static ChangeRecord of(byte[] key, byte[] value) {
    Fields.requireLength(value, HEADER_BYTES);
    ByteBuffer in = ByteBuffer.wrap(value);
    long revision = ByteBuffer.wrap(key).getLong(1);
    return new ChangeRecord(
        revision, in.getLong(), in.getLong(), in.getLong(), in.getLong(), value);
  }

  /// The latest record; null if there is none.
  public static @Nullable ChangeRecord newest(RowReader rows) {
    return of(rows.next(START, END, true, false));
  }

  static @Nullable ChangeRecord oldest(RowReader rows) {
    return of(rows.next(START, END, false, false));
  }

  /// The latest record up to a revision; null if there is none.
  public static @Nullable ChangeRecord upTo(RowReader rows, long revision) {
    return of(rows.next(START, Keys.after(keyOf(revision)), true, false));
  }

  /// Passes the records from a revision on, until the visitor returns false.
  public static void forEach(RowReader rows, long from, Predicate<ChangeRecord> visitor) {
    rows.forEach(keyOf(from), END, (key, value) -> visitor.test(of(key, value)));
  }

  static byte[] keyOf(long revision) {
    return Keys.of(RowBatch.CHANGES, revision);
  }

  static byte[] header(long origin, long generation, long total, long time) {
    ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
    return header.putLong(origin).putLong(generation).putLong(total).putLong(time).array();
  }

  /// What a record with so many bytes of writes counts toward the limits.
  static long weightOf(long writtenBytes) {
    return OVERHEAD_BYTES + HEADER_BYTES + writtenBytes;
  }

  /// Whether the service was mirrored after this batch.
  public boolean isMirrored() {
    return generation > 0;
  }

  /// The size of its writes; 0 once they have been dropped.
  public int writtenBytes() {
    return stored.length - HEADER_BYTES;
  }
}
