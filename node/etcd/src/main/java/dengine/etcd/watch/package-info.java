/// etcd's Watch service, and the delivery of changes to its streams.
@NullMarked
package dengine.etcd.watch;

import org.jspecify.annotations.NullMarked;
