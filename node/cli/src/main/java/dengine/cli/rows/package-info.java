/// Writes rows to the tables of a service, and imports files of them with bounded memory.
@ApiStatus.Internal
@NullMarked
package dengine.cli.rows;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
