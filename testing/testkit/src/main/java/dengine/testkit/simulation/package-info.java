/// Deterministic simulation of a cluster in one thread. The real engine (Raft, log, recovery, apply
/// loop, store and client) runs on simulated clocks, disks, network and threads. One seed
/// determines the whole run.
///
/// @serial exclude
@NullMarked
package dengine.testkit.simulation;

import org.jspecify.annotations.NullMarked;
