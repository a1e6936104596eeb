/// etcd's KV service: ranges, puts, deletes, transactions and history compaction.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.kv;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
