/// The configuration of a node, whether it runs as a server or is embedded: its settings, the
/// sources they come from, and error messages that name the place of each problem.
///
/// @serial exclude
@NullMarked
package dengine.server.config;

import org.jspecify.annotations.NullMarked;
