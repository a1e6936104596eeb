/// Internal: offers the store to an engine that is started from a configuration file.
@NullMarked
package dengine.rocksdb.provider;

import org.jspecify.annotations.NullMarked;
