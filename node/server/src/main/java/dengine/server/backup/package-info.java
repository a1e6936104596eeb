/// Scheduled backups.
@ApiStatus.Internal
@NullMarked
package dengine.server.backup;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
