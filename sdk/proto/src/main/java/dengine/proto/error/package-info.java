/// The generated code for the original d-engine's error codes.
@ApiStatus.Internal
package dengine.proto.error;

import org.jetbrains.annotations.ApiStatus;
