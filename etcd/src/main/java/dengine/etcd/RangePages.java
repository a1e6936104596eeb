package dengine.etcd;

import dengine.api.Entry;
import dengine.api.InvalidRequestException;
import dengine.api.KeyRange;
import dengine.api.RangeQuery;
import dengine.api.RangeResult;
import dengine.kv.KeyValueStore;
import java.util.function.Consumer;

/// Reads a range of any size, in pages that the store can return.
final class RangePages {

  private static final int FIRST_PAGE = 1024;

  private RangePages() {}

  /// Visits the entries that a range had at a revision, in the order of their keys. Blocks.
  static void visit(KeyValueStore store, KeyRange keys, long revision, Consumer<Entry> visitor) {
    KeyRange left = keys;
    int limit = FIRST_PAGE;
    while (true) {
      RangeResult page;
      try {
        page = store.query(RangeQuery.of(left).at(revision).limit(limit));
      } catch (InvalidRequestException refused) {
        if (!EtcdErrors.isAbout(refused, "bytes of all entries in the range") || limit == 1) {
          throw refused;
        }
        limit /= 2;
        continue;
      }
      page.entries().forEach(visitor);
      if (!page.more()) {
        return;
      }
      left =
          new KeyRange(KeyRange.only(page.entries().getLast().key()).to().orElseThrow(), keys.to());
      limit *= 2;
    }
  }
}
