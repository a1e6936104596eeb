/// File operations that differ between operating systems. Internal: it is exported only for
/// d-engine's own modules.
@ApiStatus.Internal
@NullMarked
package dengine.engine.file;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
