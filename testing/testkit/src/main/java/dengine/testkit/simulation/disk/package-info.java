/// Models of a simulated disk's expected contents, and disk faults.
@ApiStatus.Internal
@NullMarked
package dengine.testkit.simulation.disk;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
