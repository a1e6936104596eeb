/// When round trips to a majority may overlap.
@ApiStatus.Internal
@NullMarked
package dengine.raft.pacing;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
