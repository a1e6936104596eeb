/// The gRPC client for a standalone cluster.
@NullMarked
package dengine.client;

import org.jspecify.annotations.NullMarked;
