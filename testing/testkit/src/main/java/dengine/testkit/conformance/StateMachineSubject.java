package dengine.testkit.conformance;

import dengine.engine.spi.StateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/// Adapts your state machine to the conformance suite.
///
/// @param <M> the machine
public interface StateMachineSubject<M extends StateMachine> {

  /// Opens a machine from the files in the directory, or creates one if the directory is empty. An
  /// in-memory machine always starts empty.
  ///
  /// @param directory an existing directory that only this machine uses
  M open(Path directory) throws IOException;

  /// Generates a random command. Over many calls it should produce every kind, including commands
  /// that the machine rejects. All randomness must come from `random`.
  byte[] command(RandomGenerator random);

  /// Returns the entire state, or a digest of it. Two values must be equal if and only if the
  /// states are; arrays are compared by content. Other threads call this concurrently with `apply`.
  Object digest(M machine);

  /// Converts a result to a form that implements `equals`. Arrays are already compared by content.
  default Object comparable(Object result) {
    return result;
  }

  /// Whether [StateMachine#view] returns views. Without snapshots, the log is never compacted.
  default boolean takesSnapshots() {
    return true;
  }

  /// Whether the machine [writes parts][StateMachine#writesParts] at its newest version. If so, the
  /// suite also checks the rules for parts.
  default boolean writesParts() {
    return false;
  }

  /// Whether equal states produce byte-identical snapshots. This is optional but recommended,
  /// because the snapshots of different nodes can then be compared.
  default boolean writesEqualStatesEqually() {
    return true;
  }
}
