/// Admission control: rejects commands that exceed a data quota before they reach the log.
@ApiStatus.Internal
@NullMarked
package dengine.engine.quota;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
