/// Snapshot files: their format, writing one, receiving one from another node, and which of them to
/// keep.
@NullMarked
package dengine.storage.snapshot;

import org.jspecify.annotations.NullMarked;
