/// Faults and changes of members while a run is under way.
@NullMarked
package dengine.testkit.simulation.fault;

import org.jspecify.annotations.NullMarked;
