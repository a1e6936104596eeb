/// Simulated users of the key-value engine, and what they must be able to see.
@NullMarked
package dengine.testkit.simulation.workload;

import org.jspecify.annotations.NullMarked;
