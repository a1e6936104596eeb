/// Moves data from an etcd.
@NullMarked
package dengine.cli.etcd;

import org.jspecify.annotations.NullMarked;
