/// The generated code for the original d-engine's cluster management protocol.
@ApiStatus.Internal
package dengine.proto.cluster;

import org.jetbrains.annotations.ApiStatus;
