/// Operators' calls and the states of nodes over gRPC. Internal to the client.
@NullMarked
package dengine.client.admin;

import org.jspecify.annotations.NullMarked;
