package dengine.kv.access;

/// The user on whose behalf a request came over the network.
///
/// @param user the name; empty if the caller is not authenticated
/// @param generation the account's generation at authentication. Removing the account or changing
///     its password invalidates that generation
public record Caller(String user, long generation) {

  /// An unauthenticated caller.
  public static final Caller NOBODY = new Caller("", 0);

  @Override
  public String toString() {
    return user.isEmpty() ? "nobody" : user;
  }
}
