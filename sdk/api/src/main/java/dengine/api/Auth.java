package dengine.api;

import java.util.List;
import java.util.Optional;

/// Users and roles. Changes go through the log: when a method returns, the change holds on every
/// node for everything that is read or written from then on.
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

  /// Whether users have to sign in.
  boolean isEnabled();

  /// From now on users have to sign in.
  ///
  /// @throws InvalidRequestException if no user has the role [Role#ADMIN]: nobody could change
  ///     users and roles afterwards
  void enable();

  /// From now on every client that reaches a node may do everything. Users and roles stay.
  void disable();

  /// All users, by name.
  List<User> users();

  /// All user-defined roles, sorted by name. Built-in roles such as [Role#ADMIN] are not listed.
  List<Role> roles();

  /// Adds a user without roles.
  ///
  /// @param password 8 characters or more; empty for a user who signs in by certificate only. The
  ///     array is not kept
  /// @throws InvalidRequestException if there is such a user
  void addUser(String name, Optional<char[]> password);

  /// Adds a user with a password and without roles.
  default void addUser(String name, char[] password) {
    addUser(name, Optional.of(password));
  }

  /// Changes the password of a user, who has to sign in again.
  void setPassword(String name, Optional<char[]> password);

  /// Removes a user, whose connections may do nothing from then on.
  void removeUser(String name);

  /// Gives a user a role.
  void grant(String user, String role);

  /// Takes a role from a user.
  void revoke(String user, String role);

  /// Makes a role, or replaces what it permits.
  void putRole(Role role);

  /// Removes a role, and takes it from all users.
  void removeRole(String name);
}
