/// The event loop: it owns the Raft core, carries out the core's effects, and publishes the node's
/// role, lifecycle and membership to other threads.
@ApiStatus.Internal
@NullMarked
package dengine.engine.loop;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
