/// Takes snapshots of the state machine, sends them to peers that need one, and receives them.
@ApiStatus.Internal
@NullMarked
package dengine.engine.snapshot;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
