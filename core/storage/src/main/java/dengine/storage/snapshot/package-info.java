/// Snapshot files: their format, creation, transfer from another node, and retention.
@ApiStatus.Internal
@NullMarked
package dengine.storage.snapshot;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
