/// Runs a [dengine.machine.Service]. [dengine.machine.service.ServiceMachine] is its replicated
/// state, and [dengine.machine.service.ServiceWorker] does what happens outside of the log.
@ApiStatus.Internal
@NullMarked
package dengine.machine.service;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
