package dengine.rocksdb.provider;

import dengine.kv.KeyValueStore;
import dengine.kv.Limits;
import dengine.kv.provider.StoreProvider;
import dengine.rocksdb.RocksOptions;
import dengine.rocksdb.RocksStore;
import java.nio.file.Path;
import java.util.Optional;

/// Opens a [RocksStore] for a node that is configured by settings.
public final class RocksStoreProvider implements StoreProvider {

  private static final long DEFAULT_MEMORY_BYTES = 256L << 20;

  @Override
  public KeyValueStore open(
      Path directory, Limits limits, boolean rebuild, Optional<Long> memoryBytes) {
    return open(directory, limits, rebuild, memoryBytes, true);
  }

  @Override
  public KeyValueStore open(
      Path directory,
      Limits limits,
      boolean rebuild,
      Optional<Long> memoryBytes,
      boolean linkSnapshots) {
    RocksOptions defaults = RocksOptions.of(directory).withLimits(limits);
    RocksOptions options = defaults.withMemoryBytes(memoryBytes.orElse(DEFAULT_MEMORY_BYTES));
    RocksStore store = rebuild ? RocksStore.openOrRebuild(options) : RocksStore.open(options);
    store.setLinkSnapshots(linkSnapshots);
    return store;
  }
}
