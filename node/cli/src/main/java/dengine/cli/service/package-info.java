/// The command `dengine service`.
@ApiStatus.Internal
@NullMarked
package dengine.cli.service;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
