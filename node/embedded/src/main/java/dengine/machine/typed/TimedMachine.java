package dengine.machine.typed;

import dengine.engine.spi.StateMachine;
import java.io.IOException;

/// A `SimpleStateMachine` that also changes when time passes. [TypedAdapter] makes these calls.
public interface TimedMachine {

  /// Called for every entry, before its command if it has one. An exception stops the node.
  void passTime(long index, long timeMillis);

  /// The machine is the node's state, and a batch or a snapshot has changed it.
  void changed();

  /// See [StateMachine#nextDeadline]. Any thread.
  long nextDeadline();

  /// Whether [#view] is used in place of `SimpleStateMachine.save`.
  boolean hasView();

  /// Captures the state for a snapshot that is written in the background.
  StateMachine.View view() throws IOException;
}
