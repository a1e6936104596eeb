/// etcd's KV service: ranges, puts, deletes, transactions and history compaction.
@NullMarked
package dengine.etcd.kv;

import org.jspecify.annotations.NullMarked;
