/// What all etcd services share: the context of a call, and etcd's status codes and messages.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.call;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
