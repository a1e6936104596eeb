/// Executes the requests of local and remote callers on a running node.
@ApiStatus.Internal
@NullMarked
package dengine.embedded.request;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
