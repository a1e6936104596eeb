/// Reads and writes bbolt files, the format of etcd's database and snapshots.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.bolt;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
