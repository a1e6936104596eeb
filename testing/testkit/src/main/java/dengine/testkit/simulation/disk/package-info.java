/// What must be on a simulated disk, and what is wrong with it.
@NullMarked
package dengine.testkit.simulation.disk;

import org.jspecify.annotations.NullMarked;
