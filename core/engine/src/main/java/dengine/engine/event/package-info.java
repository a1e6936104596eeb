/// The inputs to the event loop: events for the core, and pending application calls.
@NullMarked
package dengine.engine.event;

import org.jspecify.annotations.NullMarked;
