/// The version and state reports that nodes exchange, and their comparison. The event loop acts on
/// the results.
@ApiStatus.Internal
@NullMarked
package dengine.engine.replica;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
