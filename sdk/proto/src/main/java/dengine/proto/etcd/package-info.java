/// The generated code for etcd's protocol.
@ApiStatus.Internal
package dengine.proto.etcd;

import org.jetbrains.annotations.ApiStatus;
