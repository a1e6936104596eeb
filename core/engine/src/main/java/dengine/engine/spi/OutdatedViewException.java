package dengine.engine.spi;

import java.io.IOException;

/// The files of a state machine already include entries that were applied after its view was taken,
/// so [StateMachine.View#writeParts] cannot use them. The node tries again with a new view.
public final class OutdatedViewException extends IOException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message that says what has changed.
  public OutdatedViewException(String message) {
    super(message);
  }
}
