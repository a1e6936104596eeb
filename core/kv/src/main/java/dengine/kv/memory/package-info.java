/// The in-memory key-value store: versioned records in large arrays, a hash index and an ordered
/// index that are read without locks, and a compacting collector that frees what no reader needs.
@ApiStatus.Internal
@NullMarked
package dengine.kv.memory;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
