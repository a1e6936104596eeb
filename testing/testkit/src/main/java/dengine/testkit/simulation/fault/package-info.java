/// Injects faults and membership changes during a run.
@NullMarked
package dengine.testkit.simulation.fault;

import org.jspecify.annotations.NullMarked;
