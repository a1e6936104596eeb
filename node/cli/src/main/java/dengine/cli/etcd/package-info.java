/// Migration from etcd: snapshot import, and hints for etcd's flags.
@ApiStatus.Internal
@NullMarked
package dengine.cli.etcd;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
