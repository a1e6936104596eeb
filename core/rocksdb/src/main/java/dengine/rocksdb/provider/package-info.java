/// Internal: offers the store to an engine that is started from a configuration file.
@ApiStatus.Internal
@NullMarked
package dengine.rocksdb.provider;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
