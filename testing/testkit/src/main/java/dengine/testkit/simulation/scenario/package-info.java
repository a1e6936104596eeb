/// The building blocks of a run: parameters, faults, injected bugs and simulated time.
@NullMarked
package dengine.testkit.simulation.scenario;

import org.jspecify.annotations.NullMarked;
