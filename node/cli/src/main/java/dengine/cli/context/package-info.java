/// Shared infrastructure for commands: streams, environment, cluster connections and exit codes.
@ApiStatus.Internal
@NullMarked
package dengine.cli.context;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
