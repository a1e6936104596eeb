/// Authenticates and authorizes callers on the network.
@NullMarked
package dengine.grpc.auth;

import org.jspecify.annotations.NullMarked;
