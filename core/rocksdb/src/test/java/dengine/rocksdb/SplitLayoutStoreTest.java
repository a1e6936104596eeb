package dengine.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.kv.ExpiryBudget;
import dengine.kv.KeyValueStore;
import dengine.kv.Limits;

/// Runs the tests of the store with column families.
class SplitLayoutStoreTest extends RocksStoreTest {

  @Override
  protected KeyValueStore create(Limits limits, ExpiryBudget budget) {
    KeyValueStore store = super.create(limits, budget);
    store.setVersion(TestStores.PARTS);
    assertThat(store.writesParts()).isTrue();
    return store;
  }
}
