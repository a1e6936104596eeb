package dengine.api;

import java.util.List;

/// A name for what some users may do.
///
/// @param name how users get it
/// @param permissions what it permits with keys
public record Role(String name, List<Permission> permissions) {

  /// May do everything: keys, members, snapshots, users. It always exists.
  public static final String ADMIN = "admin";

  /// May read the status and metrics of nodes, and no keys. It always exists.
  public static final String MONITOR = "monitor";

  /// May take and download snapshots, which contain all keys and password hashes. If the cluster
  /// defines its own role with this name, that role applies instead and does not permit backups.
  public static final String BACKUP = "backup";

  public Role {
    permissions = List.copyOf(permissions);
  }
}
