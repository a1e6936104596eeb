package dengine.kv.encoding;

import dengine.engine.spi.DigestMismatchException;
import java.util.zip.CRC32C;

/// The sum of the hashes of a store's records. It does not depend on their order, so a store can
/// update it with every write. Together with the digest of the leases it makes up
/// [dengine.engine.spi.StateMachine#digest].
///
/// Nodes compare the sum and RocksDB stores it, so changing the hash requires a new cluster
/// version. The hash detects corruption and bugs. It is not cryptographic.
///
/// Used by one thread.
public final class RecordSum {

  private static final long FACTOR = 0x9e3779b97f4a7c15L;

  private final CRC32C crc = new CRC32C();
  private long sum;

  /// @param initial the sum of the existing records; 0 if there are none
  public RecordSum(long initial) {
    sum = initial;
  }

  /// Adds a record.
  ///
  /// @param content holds the key at `at`, immediately followed by the value
  public void add(
      byte[] content,
      int at,
      int keyLength,
      int valueLength,
      long create,
      long mod,
      long version,
      long deadline) {
    sum += hash(content, at, keyLength, valueLength, create, mod, version, deadline);
  }

  /// Adds a record's [#hash]. Pass the negated hash to remove the record.
  public void add(long hash) {
    sum += hash;
  }

  /// Hashes a record whose key is at `at`, immediately followed by the value.
  public long hash(
      byte[] content,
      int at,
      int keyLength,
      int valueLength,
      long create,
      long mod,
      long version,
      long deadline) {
    crc.reset();
    crc.update(content, at, keyLength + valueLength);
    return finish(keyLength, valueLength, create, mod, version, deadline);
  }

  /// Hashes the record that a command writes.
  public long hash(EncodedCommand put, long create, long mod, long version) {
    crc.reset();
    crc.update(put.bytes, put.keyAt, put.keyLength);
    crc.update(put.valueBytes, put.valueAt, put.valueLength);
    return finish(put.keyLength, put.valueLength, create, mod, version, put.deadline);
  }

  /// Hashes a record whose value is the end of another array, from `valueAt` on.
  public long hash(
      byte[] key, byte[] value, int valueAt, long create, long mod, long version, long deadline) {
    crc.reset();
    crc.update(key, 0, key.length);
    crc.update(value, valueAt, value.length - valueAt);
    return finish(key.length, value.length - valueAt, create, mod, version, deadline);
  }

  /// The current sum.
  public long value() {
    return sum;
  }

  /// Compares a recount of all records with a store's running digest.
  ///
  /// @param leasesDigest of the leases that belong to these records
  public void verify(long leasesDigest, long expected) throws DigestMismatchException {
    if (sum + leasesDigest != expected) {
      throw new DigestMismatchException(expected, sum + leasesDigest);
    }
  }

  private long finish(
      int keyLength, int valueLength, long create, long mod, long version, long deadline) {
    long hash = mix(FACTOR, (long) keyLength << 32 | valueLength);
    hash = mix(mix(mix(mix(hash, create), mod), version), deadline);
    // Twice, so that a sum does not stay the same when two records exchange their contents.
    return mix(mix(hash, crc.getValue()), 0);
  }

  /// Reversible in both arguments, so a change to a single field always changes the hash.
  private static long mix(long hash, long field) {
    long mixed = (hash ^ field) * FACTOR;
    return mixed ^ (mixed >>> 32);
  }
}
