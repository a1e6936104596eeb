/// etcd's JSON gateway: the same services over HTTP/1.1 and HTTP/2.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.json;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
