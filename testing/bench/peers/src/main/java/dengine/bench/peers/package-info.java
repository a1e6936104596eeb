/// Compares a counter on `Replica` with the same counter on other Java Raft engines: starts a
/// process for each, runs them in turn, and prints the results. `testing/bench/peers/run` starts
/// it.
@NullMarked
package dengine.bench.peers;

import org.jspecify.annotations.NullMarked;
