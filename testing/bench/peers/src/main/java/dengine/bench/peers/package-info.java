/// Compares the embedded engine with other Raft engines for Java: starts a process for each, gives
/// them turns, and prints the table. `testing/bench/peers/run` starts it.
@NullMarked
package dengine.bench.peers;

import org.jspecify.annotations.NullMarked;
