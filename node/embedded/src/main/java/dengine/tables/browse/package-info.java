/// Reads and measures what services have stored, in a node's store or in a backup.
@ApiStatus.Internal
@NullMarked
package dengine.tables.browse;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
