/// Authenticates and authorizes callers on the network.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.auth;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
