/// Crash recovery: reconciles a node's log, snapshots and state machine at startup.
@ApiStatus.Internal
@NullMarked
package dengine.engine.recovery;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
