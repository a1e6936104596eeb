/// Finds moments and changes in the archive of a continuous backup.
@ApiStatus.Internal
@NullMarked
package dengine.cli.archive;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
