package dengine.rocksdb;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// RocksDB's errors as [StorageException]s that say what happened, where, and what to do.
final class RocksErrors {

  private static final String ADVICE =
      "; the log has everything: if the directory is damaged, stop the node, move the directory"
          + " away, and start the node again";

  private RocksErrors() {}

  /// Whether a write was put off because files are not written as fast as they fill.
  static boolean mustWait(RocksDBException failure) {
    Status status = failure.getStatus();
    return status != null && status.getCode() == Status.Code.Incomplete;
  }

  static StorageException of(String what, Path where, RocksDBException failure) {
    Status status = failure.getStatus();
    if (status != null && status.getSubCode() == Status.SubCode.NoSpace) {
      return new StorageException.DiskFull(where, 0, failure);
    }
    String code = status == null ? "" : status.getCode() + ": ";
    return new StorageException.IoFailure(
        what, where, new IOException(code + failure.getMessage() + ADVICE, failure));
  }

  static StorageException of(String what, Path where, IOException failure) {
    return new StorageException.IoFailure(what, where, failure);
  }

  /// The error for stored bytes that are not in the expected format.
  static StorageException damaged(Path where, String what) {
    return new StorageException.IoFailure("reading", where, new IOException(what + ADVICE));
  }
}
