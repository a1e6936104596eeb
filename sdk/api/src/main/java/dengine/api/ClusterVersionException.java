package dengine.api;

/// Thrown when a call needs a newer cluster version, because a member still runs an older release
/// of d-engine or of the application. Nothing was written. The call succeeds once every member has
/// been upgraded; the message names those that have not.
public final class ClusterVersionException extends ClusterUnavailableException {

  private static final long serialVersionUID = 1L;

  /// Creates the exception with a message.
  public ClusterVersionException(String message) {
    super(message);
  }
}
