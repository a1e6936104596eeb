/// The generated code for the original d-engine's client protocol.
@ApiStatus.Internal
package dengine.proto.client;

import org.jetbrains.annotations.ApiStatus;
