package dengine.rocksdb;

import java.io.IOException;
import java.nio.file.Path;

/// The offline check behind [RocksStore#verify].
final class StateVerification {

  private StateVerification() {}

  /// Verifies the current database and returns its applied index.
  static long run(Path directory) {
    Path current;
    try {
      current = StateDirectory.current(directory);
    } catch (IOException e) {
      throw RocksErrors.of("opening", directory, e);
    }
    if (current == null) {
      return 0;
    }
    Database database = Database.openReadOnly(current);
    try {
      return verify(database);
    } finally {
      database.release();
    }
  }

  private static long verify(Database database) {
    database.verifyChecksums();
    var unused = LeaseRecords.read(database);
    AppliedPosition applied =
        AppliedPosition.decode(database.get(AppliedPosition.KEY), database.path);
    Recount recount = Recount.of(database, null, () -> false);
    recount.requireKeys(applied.keys());
    AppliedPosition.storedSum(database, applied.revision()).ifPresent(recount::requireSum);
    return applied.revision();
  }
}
