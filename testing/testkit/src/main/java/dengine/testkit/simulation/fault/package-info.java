/// Injects faults and membership changes during a run.
@ApiStatus.Internal
@NullMarked
package dengine.testkit.simulation.fault;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
