/// What arrives at the event loop: events for the core, and the calls of the application that wait
/// for an answer.
@NullMarked
package dengine.engine.event;

import org.jspecify.annotations.NullMarked;
