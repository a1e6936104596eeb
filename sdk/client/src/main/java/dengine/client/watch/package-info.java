/// Watches over gRPC, which resume on another server when a stream breaks. Internal to the client.
@ApiStatus.Internal
@NullMarked
package dengine.client.watch;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
