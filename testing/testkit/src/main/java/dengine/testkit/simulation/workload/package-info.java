/// Simulated clients of the key-value engine, and the checks of their results.
@NullMarked
package dengine.testkit.simulation.workload;

import org.jspecify.annotations.NullMarked;
