/// The threads that write the log to disk and read older entries back.
@ApiStatus.Internal
@NullMarked
package dengine.engine.log;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
