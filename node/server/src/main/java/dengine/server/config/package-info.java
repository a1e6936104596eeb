/// The configuration of a server: its settings, the sources they come from, and error messages that
/// name the place of each problem.
@NullMarked
package dengine.server.config;

import org.jspecify.annotations.NullMarked;
