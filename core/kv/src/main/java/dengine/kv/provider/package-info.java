/// Internal: lets the engine find a store whose artifact it does not depend on.
@ApiStatus.Internal
@NullMarked
package dengine.kv.provider;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
