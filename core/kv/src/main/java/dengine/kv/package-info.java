/// The key-value state machine: its commands, limits and snapshots, and the store in memory.
///
/// @serial exclude
@NullMarked
package dengine.kv;

import org.jspecify.annotations.NullMarked;
