/// What every command gets: its streams and environment, the connection to a cluster, and how it
/// ends.
@NullMarked
package dengine.cli.context;

import org.jspecify.annotations.NullMarked;
