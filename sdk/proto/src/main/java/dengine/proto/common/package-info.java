/// The generated code for the messages that the original d-engine's protocols share.
@ApiStatus.Internal
package dengine.proto.common;

import org.jetbrains.annotations.ApiStatus;
