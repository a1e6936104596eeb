/// Scheduled backups.
@NullMarked
package dengine.server.backup;

import org.jspecify.annotations.NullMarked;
