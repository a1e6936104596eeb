/// Adapts a simple state machine to the engine's state machine interface. Internal.
@NullMarked
package dengine.machine.typed;

import org.jspecify.annotations.NullMarked;
