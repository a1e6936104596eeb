/// Bytes of commands and snapshots: commands read in place, big-endian integers, and the hash that
/// digests and indexes are made of.
@NullMarked
package dengine.kv.encoding;

import org.jspecify.annotations.NullMarked;
