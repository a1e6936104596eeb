/// The commands that show a cluster and change it: status, members and leadership.
@NullMarked
package dengine.cli.cluster;

import org.jspecify.annotations.NullMarked;
