/// Leases as a part of the replicated state, the same for every store.
@NullMarked
package dengine.kv.lease;

import org.jspecify.annotations.NullMarked;
