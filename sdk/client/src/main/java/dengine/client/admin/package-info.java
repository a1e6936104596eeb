/// Admin calls and node state reporting over gRPC. Internal to the client.
@ApiStatus.Internal
@NullMarked
package dengine.client.admin;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
