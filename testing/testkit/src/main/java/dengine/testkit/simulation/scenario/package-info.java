/// What a run is made of: its seed's parameters, faults, planted bugs, and simulated time.
@NullMarked
package dengine.testkit.simulation.scenario;

import org.jspecify.annotations.NullMarked;
