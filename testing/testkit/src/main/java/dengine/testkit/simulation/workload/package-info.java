/// Simulated clients of the key-value engine, and the checks of their results.
@ApiStatus.Internal
@NullMarked
package dengine.testkit.simulation.workload;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
