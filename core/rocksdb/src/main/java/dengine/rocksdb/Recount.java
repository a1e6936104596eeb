package dengine.rocksdb;

import dengine.kv.encoding.RecordSum;
import dengine.kv.encoding.StoredDeadline;
import java.util.Arrays;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/// Computes the totals of an [AppliedPosition] from the records, and checks that [Family#KEYS] has
/// exactly their entries. Works in steps, and holds no iterator between them.
final class Recount {

  private static final long STEP_BYTES = 16 << 20;

  private final Database database;
  private final @Nullable Snapshot snapshot;
  private final RecordScan scan;
  private final RecordSum sum = new RecordSum(0);
  private final byte[] entryKey = new byte[1 + (1 << 16)];
  private final byte[] entry = new byte[KeyFormat.MAX_BYTES];
  private long keys;
  private long liveBytes;

  /// @param snapshot null for the current state, which must not change during the recount
  Recount(Database database, @Nullable Snapshot snapshot) {
    this.database = database;
    this.snapshot = snapshot;
    this.scan = new RecordScan(database, snapshot);
  }

  /// Recounts all records.
  ///
  /// @throws CancellationException if `cancelled` becomes true
  static Recount of(Database database, @Nullable Snapshot snapshot, BooleanSupplier cancelled) {
    Recount recount = new Recount(database, snapshot);
    while (recount.advance(STEP_BYTES)) {
      if (cancelled.getAsBoolean()) {
        throw new CancellationException("the recount was cancelled");
      }
    }
    return recount;
  }

  /// Counts about this many bytes of records, and returns whether any are left.
  boolean advance(long bytes) {
    if (database.layout == Layout.SINGLE) {
      return scan.advance(bytes, this::count);
    }
    byte[] end = {RecordFormat.RECORD + 1};
    try (var bounded = BoundedIterator.bulk(database, Family.KEYS, snapshot, end)) {
      RocksIterator entries = bounded.entries;
      entries.seek(scan.position());
      boolean more =
          scan.advance(
              bytes,
              (content, at, keyLength, valueLength, create, mod, version, deadline) -> {
                count(content, at, keyLength, valueLength, create, mod, version, deadline);
                if (!entries.isValid()
                    || !hasKey(entries, content, at, keyLength)
                    || !hasValue(entries, create, deadline)) {
                  throw mismatch(entries);
                }
                entries.next();
              });
      if (entries.isValid() != more || (more && !Arrays.equals(entries.key(), scan.position()))) {
        throw mismatch(entries);
      }
      database.check(entries);
      return more;
    }
  }

  private boolean hasKey(RocksIterator entries, byte[] content, int at, int length) {
    return entries.key(entryKey) == 1 + length
        && Arrays.equals(entryKey, 1, 1 + length, content, at, at + length);
  }

  private boolean hasValue(RocksIterator entries, long create, long deadline) {
    int size = entries.value(entry);
    KeyFormat.check(size, database.path);
    return KeyFormat.create(entry) == create
        && KeyFormat.deadline(entry, size) == KeyFormat.timeOf(deadline);
  }

  private RuntimeException mismatch(RocksIterator entries) {
    database.check(entries);
    return RocksErrors.corrupt(database.path, "the index of keys does not match the records");
  }

  private void count(
      byte[] content,
      int at,
      int keyLength,
      int valueLength,
      long create,
      long mod,
      long version,
      long deadline) {
    sum.add(content, at, keyLength, valueLength, create, mod, version, deadline);
    keys++;
    int header =
        deadline == StoredDeadline.NONE ? RecordFormat.HEADER_BYTES : RecordFormat.LONGEST_HEADER;
    liveBytes += (long) keyLength + header + valueLength;
  }

  RecordSum sum() {
    return sum;
  }

  /// A position with the recounted totals.
  AppliedPosition position(AppliedPosition.Owner owner, long revision, long term, long time) {
    return new AppliedPosition(owner, revision, term, time, keys, liveBytes, sum.value());
  }

  void requireKeys(long expected) {
    if (keys != expected) {
      throw RocksErrors.corrupt(database.path, "found " + keys + " keys, expected " + expected);
    }
  }

  void requireSum(long expected) {
    if (sum.value() != expected) {
      throw RocksErrors.corrupt(
          database.path,
          "the records have the digest %016x, expected %016x".formatted(sum.value(), expected));
    }
  }
}
