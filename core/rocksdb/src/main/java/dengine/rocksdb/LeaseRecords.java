package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.kv.lease.LeaseTable;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/// The database format of leases. The key `03 id:8` holds the lease's `ttl:8 deadline:8 answers`.
/// Each record attached to the lease has a key `04 id:8 key` without a value. They are written
/// together with the records, so the two never disagree.
final class LeaseRecords {

  private static final byte LEASE = 3;
  private static final byte LEASED_KEY = 4;
  private static final int ID_BYTES = 1 + Long.BYTES;
  private static final int LEASE_BYTES = 2 * Long.BYTES;
  private static final byte[] NOTHING = {};

  private LeaseRecords() {}

  /// Writes a lease.
  ///
  /// @param stored null if it has ended
  static void write(RoutedBatch batch, LeaseTable.@Nullable Stored stored, long id)
      throws RocksDBException {
    byte[] key = ByteBuffer.allocate(ID_BYTES).put(LEASE).putLong(id).array();
    if (stored == null) {
      batch.delete(key);
    } else {
      batch.put(
          key,
          ByteBuffer.allocate(LEASE_BYTES + stored.session().length)
              .putLong(stored.ttl())
              .putLong(stored.deadline())
              .put(stored.session())
              .array());
    }
  }

  /// Notes that a record ends with a lease.
  static void attach(RoutedBatch batch, long id, Bytes key) throws RocksDBException {
    batch.put(leasedKey(id, key), NOTHING);
  }

  /// Notes that a record no longer ends with a lease.
  static void detach(RoutedBatch batch, long id, Bytes key) throws RocksDBException {
    batch.delete(leasedKey(id, key));
  }

  private static byte[] leasedKey(long id, Bytes key) {
    return ByteBuffer.allocate(ID_BYTES + key.length())
        .put(LEASED_KEY)
        .putLong(id)
        .put(key.unsafeArray())
        .array();
  }

  /// Reads all leases with their keys.
  static LeaseTable read(Database database) {
    LeaseTable leases = new LeaseTable(true);
    try (Slice end = new Slice(new byte[] {RocksChangeLog.HEADER});
        ReadOptions options = new ReadOptions().setIterateUpperBound(end);
        RocksIterator entries = database.db.newIterator(options)) {
      for (entries.seek(new byte[] {LEASE}); entries.isValid(); entries.next()) {
        read(database.path, entries.key(), entries.value(), leases);
      }
      database.check(entries);
    }
    return leases;
  }

  static void read(Path database, byte[] key, byte[] value, LeaseTable leases) {
    boolean isLease = key[0] == LEASE && key.length == ID_BYTES && value.length >= LEASE_BYTES;
    boolean isKey = key[0] == LEASED_KEY && key.length > ID_BYTES;
    long id = isLease || isKey ? ByteBuffer.wrap(key, 1, Long.BYTES).getLong() : 0;
    if (id < 1 || (isKey && !leases.has(id))) {
      throw RocksErrors.corrupt(database, "an invalid lease or leased key");
    }
    if (isLease) {
      ByteBuffer times = ByteBuffer.wrap(value);
      LeaseTable.Stored stored =
          new LeaseTable.Stored(
              id,
              times.getLong(),
              times.getLong(),
              Arrays.copyOfRange(value, LEASE_BYTES, value.length));
      if (!stored.isValid()) {
        throw RocksErrors.corrupt(database, "an invalid deduplication cache");
      }
      leases.load(stored);
    } else {
      leases.written(0, -id, Bytes.wrap(Arrays.copyOfRange(key, ID_BYTES, key.length)));
    }
  }
}
