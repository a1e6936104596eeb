package dengine.rocksdb;

import java.nio.charset.StandardCharsets;

/// The column families of [Layout#SPLIT]. Entries with different lifetimes have separate files, so
/// that a new file does not overlap all others, which compactions would then have to rewrite.
enum Family {

  /// The applied position, deadlines, leases, and the header and index of the history.
  METADATA("default"),

  /// See [RecordFormat].
  RECORDS("records"),

  /// See [KeyFormat].
  KEYS("keys"),

  /// The changes of the history, see [RocksChangeLog].
  CHANGES("changes");

  private final String storedName;

  Family(String storedName) {
    this.storedName = storedName;
  }

  byte[] storedName() {
    return storedName.getBytes(StandardCharsets.US_ASCII);
  }

  /// The family of a database key. [#KEYS] has the same keys as [#RECORDS].
  static Family of(byte[] key) {
    return switch (key[0]) {
      case RecordFormat.RECORD -> RECORDS;
      case RocksChangeLog.CHANGE -> CHANGES;
      default -> METADATA;
    };
  }
}
