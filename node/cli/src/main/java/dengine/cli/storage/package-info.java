/// The commands for backups and disaster recovery, which work on snapshots and on the data
/// directory of a stopped node.
@ApiStatus.Internal
@NullMarked
package dengine.cli.storage;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
