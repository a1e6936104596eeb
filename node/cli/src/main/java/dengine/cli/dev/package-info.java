/// The development cluster of `dengine dev`: its processes, directory and ports.
@ApiStatus.Internal
@NullMarked
package dengine.cli.dev;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
