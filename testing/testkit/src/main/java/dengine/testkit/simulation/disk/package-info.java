/// Models of a simulated disk's expected contents, and disk faults.
@NullMarked
package dengine.testkit.simulation.disk;

import org.jspecify.annotations.NullMarked;
