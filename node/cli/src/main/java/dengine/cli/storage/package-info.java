/// The commands for backups and disaster recovery: snapshots, and the data directory of a node that
/// does not run.
@NullMarked
package dengine.cli.storage;

import org.jspecify.annotations.NullMarked;
