package dengine.api;

import java.util.List;

/// A user who may sign in.
///
/// @param name also the common name of a client's certificate that stands for this user
/// @param roles what the user may do
/// @param hasPassword whether there is a password; without one, only a certificate signs in
public record User(String name, List<String> roles, boolean hasPassword) {

  public User {
    roles = List.copyOf(roles);
  }
}
