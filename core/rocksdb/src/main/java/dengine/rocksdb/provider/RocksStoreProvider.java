package dengine.rocksdb.provider;

import dengine.kv.KeyValueStore;
import dengine.kv.Limits;
import dengine.kv.provider.StoreProvider;
import dengine.rocksdb.RocksOptions;
import dengine.rocksdb.RocksStore;
import java.nio.file.Path;

/// Opens a [RocksStore] with the default options.
public final class RocksStoreProvider implements StoreProvider {

  @Override
  public KeyValueStore open(Path directory, Limits limits, boolean rebuild) {
    RocksOptions options = RocksOptions.of(directory).withLimits(limits);
    return rebuild ? RocksStore.openOrRebuild(options) : RocksStore.open(options);
  }
}
