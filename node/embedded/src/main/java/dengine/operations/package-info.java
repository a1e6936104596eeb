/// What a node needs in production, apart from Raft: ports for clients, probes, the web console,
/// scheduled backups and reports in the log. [dengine.operations.Operations] starts and stops them,
/// for servers and embedded nodes alike.
@ApiStatus.Internal
@NullMarked
package dengine.operations;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
