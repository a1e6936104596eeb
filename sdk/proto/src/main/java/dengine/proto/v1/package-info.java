/// The generated code for d-engine's own protocols.
@ApiStatus.Internal
package dengine.proto.v1;

import org.jetbrains.annotations.ApiStatus;
