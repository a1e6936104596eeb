/// The commands for backups and disaster recovery, which work on snapshots and on the data
/// directory of a stopped node.
@NullMarked
package dengine.cli.storage;

import org.jspecify.annotations.NullMarked;
