/// Shared infrastructure for commands: streams, environment, cluster connections and exit codes.
@NullMarked
package dengine.cli.context;

import org.jspecify.annotations.NullMarked;
