package dengine.api;

/// The user may not do this, or the client has not signed in. The same request will fail again
/// until an administrator grants the right.
public final class PermissionDeniedException extends InvalidRequestException {

  private static final long serialVersionUID = 1L;

  private final boolean signInNeeded;

  /// A user who has signed in may not do this.
  public PermissionDeniedException(String message) {
    this(message, false);
  }

  /// @param signInNeeded see [#isSignInNeeded]
  public PermissionDeniedException(String message, boolean signInNeeded) {
    super(message);
    this.signInNeeded = signInNeeded;
  }

  /// Whether the client has not signed in, or its sign-in is no longer valid.
  public boolean isSignInNeeded() {
    return signInNeeded;
  }
}
