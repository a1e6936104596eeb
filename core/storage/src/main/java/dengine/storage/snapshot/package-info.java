/// Snapshot files: their format, creation, transfer from another node, and retention.
@NullMarked
package dengine.storage.snapshot;

import org.jspecify.annotations.NullMarked;
