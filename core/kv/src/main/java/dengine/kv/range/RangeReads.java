package dengine.kv.range;

import dengine.api.RangeQuery;
import dengine.api.RangeResult;

/// The range queries of a read-only transaction that runs outside the log.
public interface RangeReads {

  /// Runs a query with the limits of a single read, instead of those of a log entry.
  RangeResult query(RangeQuery query);
}
