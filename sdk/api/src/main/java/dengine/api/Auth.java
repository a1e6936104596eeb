package dengine.api;

import java.util.List;
import java.util.Optional;

/// Manages authentication, users and roles. Changes are replicated through the log. Once a method
/// returns, the change applies to all subsequent reads and writes on every node.
///
/// ```java
/// Auth auth = client.admin().auth();
/// auth.addUser("root", "correct horse".toCharArray());
/// auth.grant("root", Role.ADMIN);
/// auth.enable();
/// ```
///
/// A name has 1 to 230 characters, without control characters.
public interface Auth {

  /// Whether authentication is enabled.
  boolean isEnabled();

  /// Enables authentication.
  ///
  /// @throws InvalidRequestException if no user has the role [Role#ADMIN]: nobody could change
  ///     users and roles afterwards
  void enable();

  /// Disables authentication, giving every client full access. Users and roles are kept.
  void disable();

  /// All users, sorted by name.
  List<User> users();

  /// All user-defined roles, sorted by name. Built-in roles such as [Role#ADMIN] are not listed.
  List<Role> roles();

  /// Adds a user without roles.
  ///
  /// @param password 8 characters or more; empty for a user who authenticates by certificate only.
  ///     The array is not kept
  /// @throws InvalidRequestException if the user already exists
  void addUser(String name, Optional<char[]> password);

  /// Adds a user with a password and without roles.
  default void addUser(String name, char[] password) {
    addUser(name, Optional.of(password));
  }

  /// Changes a user's password. The user must then authenticate again.
  void setPassword(String name, Optional<char[]> password);

  /// Removes a user. The user's open connections lose all permissions.
  void removeUser(String name);

  /// Grants a role to a user.
  void grant(String user, String role);

  /// Revokes a role from a user.
  void revoke(String user, String role);

  /// Creates a role, or replaces its permissions.
  void putRole(Role role);

  /// Removes a role and revokes it from all users.
  void removeRole(String name);
}
