/// Admin calls and node state reporting over gRPC. Internal to the client.
@NullMarked
package dengine.client.admin;

import org.jspecify.annotations.NullMarked;
