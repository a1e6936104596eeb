/// The client-facing services: reads, writes, sessions and watches.
@ApiStatus.Internal
@NullMarked
package dengine.grpc.service;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
