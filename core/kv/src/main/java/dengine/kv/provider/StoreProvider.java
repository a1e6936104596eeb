package dengine.kv.provider;

import dengine.kv.KeyValueStore;
import dengine.kv.Limits;
import java.nio.file.Path;
import java.util.Optional;

/// A factory for one type of store. `dengine-rocksdb` provides one as a service, which the setting
/// `storage.state_machine = "rocksdb"` selects.
public interface StoreProvider {

  /// Opens the store in a directory, or creates an empty one there.
  ///
  /// @param rebuild whether to replace a database that is too corrupt to open with an empty one
  /// @param memoryBytes native memory for caches and buffers; empty for the default
  KeyValueStore open(Path directory, Limits limits, boolean rebuild, Optional<Long> memoryBytes);

  /// Opens the store with the setting `storage.rocksdb_link_snapshots`, which the default ignores.
  ///
  /// @param linkSnapshots false if snapshots must not share files with the store
  default KeyValueStore open(
      Path directory,
      Limits limits,
      boolean rebuild,
      Optional<Long> memoryBytes,
      boolean linkSnapshots) {
    return open(directory, limits, rebuild, memoryBytes);
  }
}
