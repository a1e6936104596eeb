package dengine.cli;

import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.stream.Stream;

/// Chooses a server's exit code, which tells a supervisor whether a restart can help. Keep it in
/// line with `deploy/dengine.service`.
final class ServerExit {
  /// The code of `-XX:+ExitOnOutOfMemoryError`. It cannot be changed, so a server never uses it for
  /// [ExitCode#REJECTED].
  private static final int OUT_OF_MEMORY = 3;

  /// A chain of causes may be circular.
  private static final int MAX_CAUSES = 20;

  private ServerExit() {}

  /// The exception with which the command ends after this failure.
  static RuntimeException classify(Throwable failure) {
    // The JVM's flag does not cover direct memory and threads.
    if (Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .anyMatch(OutOfMemoryError.class::isInstance)) {
      return new CommandException(
          OUT_OF_MEMORY,
          "out of memory: "
              + failure.getMessage()
              + "; raise -Xmx in DENGINE_OPTS, or the limits of the process");
    }
    String message = "the node cannot start: " + failure.getMessage();
    return switch (failure) {
      case InvalidRequestException _ -> new CommandException(ExitCode.CONFIGURATION, message);
      // Joining would cost the quorum now, but may succeed once other members are back.
      case MembershipChangeRefusedException _ ->
          new CommandException(ExitCode.UNAVAILABLE, message);
      case UncheckedIOException e ->
          new CommandException(
              e.getCause() instanceof BindException || e.getCause() instanceof UnknownHostException
                  ? ExitCode.ADDRESS_TAKEN
                  : ExitCode.NODE_STOPPED,
              message);
      case RuntimeException e -> e;
      default -> new IllegalStateException(failure);
    };
  }
}
