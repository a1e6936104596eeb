/// Connections to the servers of a cluster: finds the leader, sends calls over session streams, and
/// retries what was rejected. Internal to the client.
@ApiStatus.Internal
@NullMarked
package dengine.client.connection;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
