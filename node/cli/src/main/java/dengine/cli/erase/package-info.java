/// The command `dengine erase`.
@ApiStatus.Internal
@NullMarked
package dengine.cli.erase;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
