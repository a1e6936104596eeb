/// Copies keys out of and into a running cluster, and reads exported files.
@ApiStatus.Internal
@NullMarked
package dengine.cli.export;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
