/// The commands that show a cluster and change it: status, members and leadership.
@ApiStatus.Internal
@NullMarked
package dengine.cli.cluster;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
