package dengine.api;

import java.util.List;

/// A named set of permissions that can be granted to users.
///
/// @param name the name by which the role is granted
/// @param permissions the role's permissions on keys
public record Role(String name, List<Permission> permissions) {

  /// The built-in role with full access to keys, members, snapshots and users.
  public static final String ADMIN = "admin";

  /// The built-in role that may read node status and metrics, but not keys.
  public static final String MONITOR = "monitor";

  /// May take and download snapshots, which contain all keys and password hashes. If the cluster
  /// defines its own role with this name, that role applies instead and does not permit backups.
  public static final String BACKUP = "backup";

  /// Makes an unmodifiable copy of `permissions`.
  public Role {
    permissions = List.copyOf(permissions);
  }
}
