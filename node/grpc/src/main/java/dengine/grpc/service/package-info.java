/// What clients are served: reads and writes, sessions, watches.
@NullMarked
package dengine.grpc.service;

import org.jspecify.annotations.NullMarked;
