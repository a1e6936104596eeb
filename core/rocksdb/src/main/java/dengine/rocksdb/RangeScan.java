package dengine.rocksdb;

import dengine.api.Bytes;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/// Reads the records of one range. It jumps over known [Gaps], and reports the long runs of
/// tombstones that it meets, so that later reads jump over those too.
final class RangeScan {

  private static final int MAX_SKIPPED = 256;

  /// Each search passes over its tombstones a second time, so one read starts only a few.
  private static final int MAX_SEARCHES = 8;

  private final Database database;
  private final @Nullable Snapshot snapshot;
  private final Gaps gaps;
  private final Bytes end;

  /// The lowest database key that is still to be read.
  private Bytes position;

  private Gaps.@Nullable Gap nextGap;
  private boolean stopped;

  /// @param snapshot null on the writer thread
  RangeScan(
      Database database, @Nullable Snapshot snapshot, Gaps gaps, Bytes from, Optional<Bytes> to) {
    this.database = database;
    this.snapshot = snapshot;
    this.gaps = gaps;
    this.position = Bytes.wrap(RecordFormat.key(from));
    this.end = Bytes.wrap(to.map(RecordFormat::key).orElse(new byte[] {RecordFormat.RECORD + 1}));
    this.nextGap = gaps.next(position);
  }

  /// Passes each key and its stored record to the visitor, until that returns false.
  ///
  /// @return whether the visitor wants more
  boolean forEach(BiPredicate<Bytes, byte[]> visitor) {
    jump();
    for (int i = 0; i < MAX_SEARCHES && hasMore(); i++) {
      read(end, MAX_SKIPPED, Long.MAX_VALUE, visitor);
      if (hasMore()) {
        crossTombstones(visitor);
      }
    }
    if (hasMore()) {
      read(end, 0, Long.MAX_VALUE, visitor);
    }
    return !stopped;
  }

  /// Stops at the next known gap, which may have far more tombstones than those before it.
  private void crossTombstones(BiPredicate<Bytes, byte[]> visitor) {
    Bytes limit = nextGap != null && nextGap.from().compareTo(end) < 0 ? nextGap.from() : end;
    if (position.length() <= Gaps.MAX_KEY_BYTES) {
      database.gaps.search(position, limit);
    }
    read(limit, 0, 1, visitor);
  }

  private boolean hasMore() {
    return !stopped && position.compareTo(end) < 0;
  }

  private void read(
      Bytes limit, int maxSkipped, long maxRecords, BiPredicate<Bytes, byte[]> visitor) {
    try (var bounded = new BoundedIterator(database, snapshot, limit.unsafeArray(), maxSkipped)) {
      RocksIterator records = bounded.entries;
      records.seek(position.unsafeArray());
      for (long count = 1; records.isValid(); count++) {
        byte[] key = records.key();
        byte[] stored = records.value();
        RecordFormat.check(stored, 0, stored.length, database.path);
        stopped = !visitor.test(Bytes.wrap(Arrays.copyOfRange(key, 1, key.length)), stored);
        position = Gaps.after(Bytes.wrap(key));
        boolean jumped = jump();
        if (count == maxRecords || !hasMore()) {
          return;
        } else if (jumped) {
          records.seek(position.unsafeArray());
        } else {
          records.next();
        }
      }
      records.status();
      position = limit;
      jump();
    } catch (RocksDBException e) {
      if (maxSkipped == 0
          || e.getStatus() == null
          || e.getStatus().getCode() != Status.Code.Incomplete) {
        throw RocksErrors.of("reading", database.path, e);
      }
    }
  }

  /// Moves to the end of the gap at the current position, and returns whether there was one.
  private boolean jump() {
    if (nextGap != null && nextGap.to().compareTo(position) <= 0) {
      nextGap = gaps.next(position);
    }
    if (nextGap == null || nextGap.from().compareTo(position) > 0) {
      return false;
    }
    position = nextGap.to();
    nextGap = gaps.next(position);
    return true;
  }
}
