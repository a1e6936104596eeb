/// Checks of settings that nodes and the command line share.
@ApiStatus.Internal
@NullMarked
package dengine.server.config.check;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
