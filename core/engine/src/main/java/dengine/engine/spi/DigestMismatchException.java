package dengine.engine.spi;

import java.io.IOException;

/// A state machine has read all of its records, and they do not match its running digest: a record
/// has changed without a command. The node keeps no snapshot of that state, and repairs itself if a
/// majority of the voters is healthy. See [StateMachine.View#writeTo].
public final class DigestMismatchException extends IOException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception from the two digests.
  ///
  /// @param expected the running digest
  /// @param found the digest of the records as they are now
  public DigestMismatchException(long expected, long found) {
    super("the records have the digest %016x instead of %016x".formatted(found, expected));
  }
}
