package dengine.cli;

import dengine.api.ClosedException;
import dengine.api.ClusterUnavailableException;
import dengine.api.CompactedException;
import dengine.api.DEngineException;
import dengine.api.EngineStoppedException;
import dengine.api.InvalidRequestException;
import dengine.api.MembershipChangeRefusedException;
import dengine.api.NotLeaderException;
import dengine.api.OutcomeUnknownException;
import dengine.api.RateLimitedException;
import dengine.api.SnapshotFailedException;
import dengine.cli.context.CommandException;
import dengine.cli.context.ExitCode;
import dengine.cli.context.PathCheck;
import dengine.engine.spi.StorageException;
import dengine.server.config.ConfigException;
import dengine.tls.TlsFileException;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Maps an exception to the exit code and the error message of a command.
///
/// @param exitCode see [ExitCode]
/// @param message what went wrong, where, and what to do; without a stack trace
record Failure(int exitCode, String message) {

  static Failure of(Throwable thrown) {
    return switch (thrown) {
      case CommandException e -> new Failure(e.exitCode(), text(e));
      case ConfigException e -> new Failure(ExitCode.CONFIGURATION, text(e));
      case TlsFileException e -> new Failure(ExitCode.CONFIGURATION, text(e));
      case StorageException e -> new Failure(ExitCode.NODE_STOPPED, text(e));
      case DEngineException e -> of(e);
      case UncheckedIOException e -> new Failure(ExitCode.NODE_STOPPED, text(e));
      case IOException e -> new Failure(ExitCode.NODE_STOPPED, PathCheck.text(e));
      default ->
          new Failure(
              ExitCode.INTERNAL_ERROR,
              "internal error, please report it with the output of -v: " + thrown);
    };
  }

  private static Failure of(DEngineException thrown) {
    return switch (thrown) {
      case InvalidRequestException e -> new Failure(ExitCode.REJECTED, "rejected: " + text(e));
      case RateLimitedException e -> new Failure(ExitCode.REJECTED, "rejected: " + text(e));
      case MembershipChangeRefusedException e ->
          new Failure(ExitCode.REJECTED, "rejected: " + text(e));
      case CompactedException e -> new Failure(ExitCode.REJECTED, "rejected: " + text(e));
      case SnapshotFailedException e -> new Failure(ExitCode.REJECTED, "rejected: " + text(e));
      case NotLeaderException e -> new Failure(ExitCode.UNAVAILABLE, text(e));
      case ClusterUnavailableException e -> new Failure(ExitCode.UNAVAILABLE, text(e));
      case OutcomeUnknownException e ->
          new Failure(
              ExitCode.OUTCOME_UNKNOWN,
              "outcome unknown: "
                  + text(e)
                  + "; it may or may not take effect: check before you retry");
      case ClosedException e -> new Failure(ExitCode.UNAVAILABLE, text(e));
      case EngineStoppedException e -> new Failure(ExitCode.NODE_STOPPED, text(e));
    };
  }

  /// An exception that was wrapped without a message of its own has the class name and message of
  /// its cause: describe the cause in words instead.
  private static String text(UncheckedIOException thrown) {
    String said = String.valueOf(thrown.getMessage());
    IOException cause = thrown.getCause();
    return cause != null && said.equals(cause.toString()) ? PathCheck.text(cause) : said;
  }

  private static String text(Throwable thrown) {
    return String.valueOf(thrown.getMessage());
  }
}
