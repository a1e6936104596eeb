/// Divides a node's memory budget. Internal: exported only for d-engine's own modules.
@ApiStatus.Internal
@NullMarked
package dengine.engine.memory;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
