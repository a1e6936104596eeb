/// The server behind a node's port: protocol detection, TLS, the registered services, and the
/// limits that protect the node from its clients.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.server;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
