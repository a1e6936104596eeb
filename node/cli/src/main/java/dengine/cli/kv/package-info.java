/// The commands that read, write and watch keys.
@ApiStatus.Internal
@NullMarked
package dengine.cli.kv;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
