/// Key leases and write deduplication, which are part of the replicated state of every store.
@NullMarked
package dengine.kv.lease;

import org.jspecify.annotations.NullMarked;
