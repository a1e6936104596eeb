/// Migration from etcd: snapshot import, and hints for etcd's flags.
@NullMarked
package dengine.cli.etcd;

import org.jspecify.annotations.NullMarked;
