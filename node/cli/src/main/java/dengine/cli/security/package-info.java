/// The commands for certificates, authentication, users and roles.
@ApiStatus.Internal
@NullMarked
package dengine.cli.security;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
