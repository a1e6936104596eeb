package dengine.kv.access;

import java.util.List;
import java.util.Optional;

/// A user as the rules have it.
///
/// @param generation revision at which the account or its password was made
/// @param password empty if only a certificate signs in
public record Account(
    String name, long generation, List<String> roles, Optional<PasswordHash> password) {

  public Account {
    roles = List.copyOf(roles);
  }
}
