/// Low-level encoding of commands and snapshots: in-place command parsing, big-endian integers, and
/// the hash function for digests and indexes.
@ApiStatus.Internal
@NullMarked
package dengine.kv.encoding;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
