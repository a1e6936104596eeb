/// The inputs to the event loop: events for the core, and pending application calls.
@ApiStatus.Internal
@NullMarked
package dengine.engine.event;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
