package dengine.cli.context;

import dengine.api.InvalidRequestException;
import dengine.client.connection.WireErrors;
import dengine.tls.TlsProblem;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.Optional;

/// Why a node did not do what a command asked it for, and what its user can do about it.
///
/// @param remedy empty if nothing on this side would help
record NodeFailure(String reason, String remedy) {

  static NodeFailure of(StatusRuntimeException failure) {
    Status status = failure.getStatus();
    if (isNotGrpc(status)) {
      return new NodeFailure("answers, but not in gRPC: is this the address for HTTP?", "");
    }
    Optional<TlsProblem> tls = TlsProblem.of(status.getDescription(), status.getCause());
    if (tls.isPresent()) {
      return new NodeFailure(tls.get().toString(), remedy(tls.get()));
    }
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> new NodeFailure(NodeReport.Unreachable.SILENT, "");
      case UNAVAILABLE -> new NodeFailure("no connection", "");
      // Of the calls that these commands make, a replica lacks only the one that authenticates.
      case UNIMPLEMENTED ->
          WireErrors.toException(failure, false) instanceof InvalidRequestException rejected
              ? new NodeFailure(String.valueOf(rejected.getMessage()), "omit --user")
              : new NodeFailure("not a server of this d-engine", "");
      case UNAUTHENTICATED ->
          new NodeFailure("users have to sign in", "sign in with --user and --password-file");
      case PERMISSION_DENIED ->
          new NodeFailure(
              String.valueOf(status.getDescription()),
              "check --user and --password-file, or --cert and --key");
      default -> new NodeFailure(String.valueOf(status.getDescription()), "");
    };
  }

  private static String remedy(TlsProblem problem) {
    return switch (problem) {
      case TLS_ONLY -> "connect with --tls-ca and the file of the servers' authority, or --tls";
      case NO_TLS -> "leave out --tls, --tls-ca and --cert, and their variables";
      case UNTRUSTED -> "name the file of its authority with --tls-ca";
      case OTHER_NAME -> "use a name that it has, or --tls-server-name";
      case NOT_VALID_NOW -> "renew the server's certificate, and check the clocks";
      case REFUSED ->
          "show a certificate that the servers' authority signed, with --cert and --key";
    };
  }

  /// Whether Netty found that the other side does not speak HTTP/2; only its message says so.
  private static boolean isNotGrpc(Status status) {
    Throwable cause = status.getCause();
    return cause != null
        && String.valueOf(cause.getMessage()).startsWith("First received frame was not SETTINGS");
  }
}
