/// The server behind a node's port: protocol detection, TLS, the registered services, and the
/// limits that protect the node from its clients.
@NullMarked
package dengine.grpc.server;

import org.jspecify.annotations.NullMarked;
