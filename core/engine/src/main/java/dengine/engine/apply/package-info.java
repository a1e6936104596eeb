/// Applies committed entries to the state machine, in order.
@NullMarked
package dengine.engine.apply;

import org.jspecify.annotations.NullMarked;
