package dengine.rocksdb;

import dengine.engine.spi.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// Translates RocksDB's errors into [StorageException]s that say what happened, where, and what to
/// do.
final class RocksErrors {

  private static final String ADVICE =
      "; the state can be rebuilt from the snapshot and log. If it is corrupt and the node does not"
          + " repair itself, stop the node, move the directory that contains the file STATE aside,"
          + " and start the node again. If the snapshot shares the corrupt file and there are no"
          + " other voters, restore a backup";

  /// RocksDB passes `EIO` on only as text. These are glibc's and musl's, in English.
  private static final Pattern UNREADABLE = Pattern.compile("Input/output error|I/O error");

  private RocksErrors() {}

  /// Whether an operation stopped instead of waiting or exceeding a limit that its caller set.
  static boolean isIncomplete(RocksDBException failure) {
    Status status = failure.getStatus();
    return status != null && status.getCode() == Status.Code.Incomplete;
  }

  /// Whether a compaction was not started for lack of space. The binding has no code for this.
  static boolean isCompactionTooLarge(RocksDBException failure) {
    Status status = failure.getStatus();
    return status != null && status.getCode() == Status.Code.Undefined;
  }

  static StorageException of(String what, Path where, RocksDBException failure) {
    Status status = failure.getStatus();
    if (status != null && status.getSubCode() == Status.SubCode.NoSpace) {
      return new StorageException.DiskFull(where, 0, failure);
    }
    String code = status == null ? "" : status.getCode() + ": ";
    String message = code + failure.getMessage() + ADVICE;
    IOException cause;
    if (status != null && status.getCode() == Status.Code.Corruption) {
      cause = new CorruptionException(message, failure);
    } else if (UNREADABLE.matcher(message).find()) {
      cause = new UnreadableException(message, failure);
    } else {
      cause = new IOException(message, failure);
    }
    return new StorageException.IoFailure(what, where, cause);
  }

  static StorageException of(String what, Path where, IOException failure) {
    return new StorageException.IoFailure(what, where, failure);
  }

  /// The error for a failed read of one of RocksDB's files.
  static StorageException ofRead(Path file, IOException failure) {
    String message = String.valueOf(failure.getMessage());
    boolean isUnreadable = UNREADABLE.matcher(message).find();
    return of(
        "reading",
        file,
        isUnreadable ? new UnreadableException(message + ADVICE, failure) : failure);
  }

  /// The error for stored bytes that are not in the expected format.
  static StorageException corrupt(Path where, String what) {
    return new StorageException.IoFailure(
        "reading", where, new CorruptionException(what + ADVICE, null));
  }

  /// Whether the stored bytes are wrong, or the disk cannot read them. Other failures may be
  /// temporary, such as a lack of file handles.
  static boolean isCorruption(StorageException failure) {
    return hasWrongBytes(failure) || failure.getCause() instanceof UnreadableException;
  }

  /// Whether the stored bytes were read and are wrong. After `EIO`, they may still be intact.
  static boolean hasWrongBytes(StorageException failure) {
    return failure.getCause() instanceof CorruptionException;
  }

  /// Whether files that should hold a database of a known format do not.
  static boolean isInvalidContent(StorageException failure) {
    if (hasWrongBytes(failure) || failure instanceof StorageException.ForeignFormat) {
      return true;
    }
    Throwable cause = failure.getCause();
    Status status =
        cause != null && cause.getCause() instanceof RocksDBException e ? e.getStatus() : null;
    return status != null
        && (status.getCode() == Status.Code.InvalidArgument
            || status.getCode() == Status.Code.NotSupported);
  }

  /// The message of a failure, for a store that recovers without the operator.
  static String withoutAdvice(StorageException failure) {
    return String.valueOf(failure.getMessage()).replace(ADVICE, "");
  }

  private static final class UnreadableException extends IOException {
    private static final long serialVersionUID = 1L;

    UnreadableException(String message, Throwable cause) {
      super(message, cause);
    }
  }

  private static final class CorruptionException extends IOException {
    private static final long serialVersionUID = 1L;

    CorruptionException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }
}
