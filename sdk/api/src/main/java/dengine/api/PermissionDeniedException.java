package dengine.api;

/// Thrown when the user lacks a permission or the client has not authenticated. The same request
/// will fail again until an administrator grants the permission.
public final class PermissionDeniedException extends InvalidRequestException {

  private static final long serialVersionUID = 1L;

  private final boolean signInNeeded;

  /// Creates an exception for an authenticated user who lacks a permission.
  public PermissionDeniedException(String message) {
    this(message, false);
  }

  /// Creates an exception for a missing permission or missing authentication.
  ///
  /// @param signInNeeded see [#isSignInNeeded]
  public PermissionDeniedException(String message, boolean signInNeeded) {
    super(message);
    this.signInNeeded = signInNeeded;
  }

  /// Whether authentication is required: the client has not authenticated, or must do so again.
  public boolean isSignInNeeded() {
    return signInNeeded;
  }
}
