/// The building blocks of a run: parameters, faults, injected bugs and simulated time.
@ApiStatus.Internal
@NullMarked
package dengine.testkit.simulation.scenario;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
