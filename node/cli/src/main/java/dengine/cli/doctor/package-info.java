/// The checks of `dengine doctor`: whether this machine is suitable for a node.
@ApiStatus.Internal
@NullMarked
package dengine.cli.doctor;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
