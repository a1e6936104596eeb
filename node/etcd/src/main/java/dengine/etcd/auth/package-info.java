/// etcd's Auth service, its tokens, and its authentication errors.
@ApiStatus.Internal
@NullMarked
package dengine.etcd.auth;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
