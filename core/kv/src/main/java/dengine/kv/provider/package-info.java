/// Internal: lets the engine find a store whose artifact it does not depend on.
@NullMarked
package dengine.kv.provider;

import org.jspecify.annotations.NullMarked;
