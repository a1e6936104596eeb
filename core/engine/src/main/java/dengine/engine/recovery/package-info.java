/// Crash recovery: reconciles a node's log, snapshots and state machine at startup.
@NullMarked
package dengine.engine.recovery;

import org.jspecify.annotations.NullMarked;
