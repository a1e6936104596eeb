/// What a node needs before other machines may reach it: a certificate, a JVM that compiles
/// correctly, and the permission to create its cluster.
@ApiStatus.Internal
@NullMarked
package dengine.server.config.exposure;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
