/// The version and state reports that nodes exchange, and their comparison. The event loop acts on
/// the results.
@NullMarked
package dengine.engine.replica;

import org.jspecify.annotations.NullMarked;
