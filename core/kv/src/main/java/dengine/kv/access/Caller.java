package dengine.kv.access;

/// The user on whose behalf a request came over the network.
///
/// @param user the name; empty without a sign-in
/// @param generation of the user's account when it signed in: an account that was removed, or got
///     another password, is another one
public record Caller(String user, long generation) {

  /// Has not signed in.
  public static final Caller NOBODY = new Caller("", 0);

  @Override
  public String toString() {
    return user.isEmpty() ? "nobody" : user;
  }
}
