/// Write deduplication: a retried write takes effect once and returns its original result (Raft
/// thesis, 6.3).
@ApiStatus.Internal
@NullMarked
package dengine.kv.dedup;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
