/// A node that runs as a server: gRPC for peers and clients, HTTP for health, metrics
/// and browsers.
@NullMarked
package dengine.server;

import org.jspecify.annotations.NullMarked;
