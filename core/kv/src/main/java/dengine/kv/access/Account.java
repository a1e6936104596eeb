package dengine.kv.access;

import java.util.List;
import java.util.Optional;

/// A user account in the access rules.
///
/// @param generation revision at which the account or its password was created
/// @param password empty if the user can authenticate only with a certificate
public record Account(
    String name, long generation, List<String> roles, Optional<PasswordHash> password) {

  public Account {
    roles = List.copyOf(roles);
  }
}
