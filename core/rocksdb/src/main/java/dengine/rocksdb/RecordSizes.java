package dengine.rocksdb;

import dengine.api.Bytes;
import dengine.engine.spi.StorageException;
import dengine.kv.lease.LeaseTable;
import dengine.kv.quota.Growth;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// What the quota needs to know about the records of a [RocksStore]. Thread-safe.
///
/// @param lookup reads the current record of a key, and reports any corruption
record RecordSizes(
    Function<Bytes, Optional<Growth.Existing>> lookup,
    Supplier<LeaseTable> currentLeases,
    BooleanSupplier isFullOfLeases)
    implements Growth.Records {

  @Override
  public Growth.@Nullable Existing find(Bytes key) {
    try {
      return lookup.apply(key).orElse(null);
    } catch (StorageException unreadable) {
      // The event loop may be asking, and must survive.
      return null;
    }
  }

  @Override
  public long bytes(int keyLength, int valueLength, boolean hasDeadline) {
    long header = hasDeadline ? RecordFormat.LONGEST_HEADER : RecordFormat.HEADER_BYTES;
    return header + keyLength + valueLength;
  }

  @Override
  public int indexBytes() {
    return 0;
  }

  @Override
  public LeaseTable leases() {
    return currentLeases.get();
  }

  @Override
  public boolean isLimitedByLeases() {
    return isFullOfLeases.getAsBoolean();
  }
}
