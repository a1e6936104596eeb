/// Runs a simple state machine on the engine's interface for state machines. Internal.
@NullMarked
package dengine.machine.typed;

import org.jspecify.annotations.NullMarked;
