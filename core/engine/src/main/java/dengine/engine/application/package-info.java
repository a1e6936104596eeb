/// What the engine and an application's services need from each other. Internal: exported only for
/// d-engine's own modules.
@ApiStatus.Internal
@NullMarked
package dengine.engine.application;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
