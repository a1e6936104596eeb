package dengine.rocksdb;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/// A write batch that puts each entry into its [Family], and keeps [Family#KEYS] consistent with
/// the records. While the database is being converted, the [Conversion] gets the same writes.
final class RoutedBatch implements AutoCloseable {

  /// A write that can be added to a batch later.
  interface Write {
    void addTo(RoutedBatch batch) throws RocksDBException;
  }

  private final Database database;
  private final WriteBatch batch = new WriteBatch();
  private final @Nullable Conversion conversion;
  private final List<Write> mirrored = new ArrayList<>();

  RoutedBatch(Database database) {
    this.database = database;
    this.conversion = database.conversion;
  }

  Layout layout() {
    return database.layout;
  }

  void put(byte[] key, byte[] value) throws RocksDBException {
    put(key, value, true);
  }

  /// @param changesKeyEntry false if a record replaces one with the same entry in [KeyFormat]
  void put(byte[] key, byte[] value, boolean changesKeyEntry) throws RocksDBException {
    Family family = Family.of(key);
    batch.put(database.handle(family), key, value);
    if (changesKeyEntry && hasKeyEntry(family)) {
      batch.put(database.handle(Family.KEYS), key, KeyFormat.value(value));
    }
    if (conversion != null) {
      mirrored.add(copy -> copy.put(key, value));
    }
  }

  void delete(byte[] key) throws RocksDBException {
    Family family = Family.of(key);
    batch.delete(database.handle(family), key);
    if (hasKeyEntry(family)) {
      batch.delete(database.handle(Family.KEYS), key);
    }
    if (conversion != null) {
      mirrored.add(copy -> copy.delete(key));
    }
  }

  /// Deletes a range of the history, within the family of `from`.
  void deleteRange(byte[] from, byte[] to) throws RocksDBException {
    batch.deleteRange(database.handle(Family.of(from)), from, to);
    if (conversion != null) {
      mirrored.add(copy -> copy.deleteRange(from, to));
    }
  }

  private boolean hasKeyEntry(Family family) {
    return family == Family.RECORDS && database.layout == Layout.SPLIT;
  }

  long bytes() {
    return batch.getDataSize();
  }

  /// Writes the batch atomically, and empties it.
  void write() {
    if (conversion == null) {
      database.write(batch);
    } else {
      conversion.writeToBoth(batch, mirrored);
      mirrored.clear();
    }
    batch.clear();
  }

  @Override
  public void close() {
    batch.close();
  }
}
