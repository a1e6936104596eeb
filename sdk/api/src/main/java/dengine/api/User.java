package dengine.api;

import java.util.List;

/// A user account.
///
/// @param name the user name; a client certificate with this common name identifies the user
/// @param roles the roles granted to the user
/// @param hasPassword whether a password is set; if not, the user needs a client certificate
public record User(String name, List<String> roles, boolean hasPassword) {

  /// Makes an unmodifiable copy of `roles`.
  public User {
    roles = List.copyOf(roles);
  }
}
