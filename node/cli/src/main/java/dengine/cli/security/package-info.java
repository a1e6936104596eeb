/// The commands for certificates, authentication, users and roles.
@NullMarked
package dengine.cli.security;

import org.jspecify.annotations.NullMarked;
