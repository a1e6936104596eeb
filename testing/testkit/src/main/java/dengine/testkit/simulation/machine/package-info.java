/// Simulated machines with a node each, their network, and the checks of everything that a node
/// sends, stores and reports.
@ApiStatus.Internal
@NullMarked
package dengine.testkit.simulation.machine;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
