/// Commands for certificates.
@NullMarked
package dengine.cli.security;

import org.jspecify.annotations.NullMarked;
