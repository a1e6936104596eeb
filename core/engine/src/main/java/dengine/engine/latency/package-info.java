/// Times the stages of a write. Internal: exported only for d-engine's own modules.
@NullMarked
package dengine.engine.latency;

import org.jspecify.annotations.NullMarked;
