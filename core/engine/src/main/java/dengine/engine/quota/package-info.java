/// Admission control: rejects commands that exceed a data quota before they reach the log.
@NullMarked
package dengine.engine.quota;

import org.jspecify.annotations.NullMarked;
