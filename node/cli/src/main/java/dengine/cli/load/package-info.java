/// The load generator of `dengine bench`.
@ApiStatus.Internal
@NullMarked
package dengine.cli.load;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
