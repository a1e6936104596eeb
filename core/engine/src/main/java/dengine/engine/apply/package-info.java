/// Applies committed entries to the state machine, in order.
@ApiStatus.Internal
@NullMarked
package dengine.engine.apply;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
