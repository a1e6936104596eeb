/// Divides a node's memory budget. Internal: exported only for d-engine's own modules.
@NullMarked
package dengine.engine.memory;

import org.jspecify.annotations.NullMarked;
