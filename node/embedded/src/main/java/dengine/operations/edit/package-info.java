/// An operator's changes of rows, which the runner carries out like a command.
@ApiStatus.Internal
@NullMarked
package dengine.operations.edit;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
