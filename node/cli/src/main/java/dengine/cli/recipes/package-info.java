/// The commands `lock` and `elect`, which run a program while holding a lock or leadership.
@ApiStatus.Internal
@NullMarked
package dengine.cli.recipes;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
