/// etcd's Lock and Election services.
@NullMarked
package dengine.etcd.lock;

import org.jspecify.annotations.NullMarked;
