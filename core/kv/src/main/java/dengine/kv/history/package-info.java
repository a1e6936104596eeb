/// The history of a store: a log of its changes, each with the version that it replaced. Reads at
/// past revisions and watches both use it. Internal.
@ApiStatus.Internal
@NullMarked
package dengine.kv.history;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
