/// What operators can see and do with stored services. No running service depends on it.
@ApiStatus.Internal
@NullMarked
package dengine.tables.tools;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
