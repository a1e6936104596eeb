/// A simulated cluster of Raft cores: scripted event by event ([Scenario]) or random from a seed
/// ([Simulation]), watched by a [SafetyChecker] that knows what must never happen.
@NullMarked
package dengine.raft.simulation;

import org.jspecify.annotations.NullMarked;
