/// Reads and writes bbolt files, the format of etcd's database and snapshots.
@NullMarked
package dengine.etcd.bolt;

import org.jspecify.annotations.NullMarked;
