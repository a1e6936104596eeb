/// Who calls over the network, and whether he may.
@NullMarked
package dengine.grpc.auth;

import org.jspecify.annotations.NullMarked;
