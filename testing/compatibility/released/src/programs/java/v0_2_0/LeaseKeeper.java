package v0_2_0;

import dengine.api.Auth;
import dengine.api.KeyValue;
import dengine.api.LeaseStatus;
import dengine.api.Permission;
import dengine.api.PermissionDeniedException;
import dengine.api.Role;
import dengine.api.TimeToLive;
import dengine.client.GrpcClient;
import dengine.server.StandaloneEngine;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import support.Expect;
import support.Servers;

/// A health checker renews the lease of a worker, which is another user.
public final class LeaseKeeper {

  private static final String PASSWORD = "a long password";

  public static void main(String[] arguments) {
    try (StandaloneEngine server = Servers.start(arguments[0])) {
      try (GrpcClient setup = Servers.clientOf(server).connect()) {
        addUsers(setup.admin().auth());
      }
      try (GrpcClient worker = connect(server, "worker");
          GrpcClient checker = connect(server, "checker")) {
        LeaseStatus lease = worker.leases().grant(Duration.ofHours(1));
        worker.put("/workers/a", "up", TimeToLive.of(lease.id()));
        worker.put("/workers/a/checked", "", TimeToLive.of(lease.id()));

        checker.leases().renew(lease.id());

        Expect.equal(checker.get("/workers/a").map(KeyValue::text), Optional.of("up"));
        Expect.failure(PermissionDeniedException.class, () -> checker.put("/workers/a", "down"));
        Expect.failure(PermissionDeniedException.class, () -> checker.leases().revoke(lease.id()));
      }
    }
  }

  private static void addUsers(Auth auth) {
    auth.addUser("root", PASSWORD.toCharArray());
    auth.grant("root", Role.ADMIN);
    Map.of("worker", Permission.Access.READ_WRITE, "checker", Permission.Access.READ)
        .forEach(
            (name, access) -> {
              auth.putRole(new Role(name, List.of(Permission.prefix(access, "/workers/"))));
              auth.addUser(name, PASSWORD.toCharArray());
              auth.grant(name, name);
            });
    Permission checked = Permission.prefix(Permission.Access.READ_WRITE, "/workers/a/checked");
    auth.putRole(new Role("renewer", List.of(checked)));
    auth.grant("checker", "renewer");
    auth.enable();
  }

  private static GrpcClient connect(StandaloneEngine server, String user) {
    return Servers.clientOf(server).user(user, PASSWORD.toCharArray()).connect();
  }
}
