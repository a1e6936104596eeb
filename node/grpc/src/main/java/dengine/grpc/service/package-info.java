/// The client-facing services: reads, writes, sessions and watches.
@NullMarked
package dengine.grpc.service;

import org.jspecify.annotations.NullMarked;
