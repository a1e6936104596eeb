/// Takes snapshots of the state machine, sends them to peers that need one, and receives them.
@NullMarked
package dengine.engine.snapshot;

import org.jspecify.annotations.NullMarked;
