/// Times the stages of a write. Internal: exported only for d-engine's own modules.
@ApiStatus.Internal
@NullMarked
package dengine.engine.latency;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
