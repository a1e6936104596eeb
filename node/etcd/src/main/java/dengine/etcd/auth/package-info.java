/// etcd's Auth service, its tokens, and its authentication errors.
@NullMarked
package dengine.etcd.auth;

import org.jspecify.annotations.NullMarked;
