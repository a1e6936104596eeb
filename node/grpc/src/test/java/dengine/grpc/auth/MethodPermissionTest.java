package dengine.grpc.auth;

import static org.assertj.core.api.Assertions.assertThat;

import dengine.api.Role;
import dengine.grpc.auth.MethodPermission.Level;
import dengine.kv.access.AccessRules;
import dengine.kv.access.Account;
import dengine.kv.access.Caller;
import dengine.proto.client.RaftClientServiceGrpc;
import dengine.proto.cluster.ClusterManagementServiceGrpc;
import dengine.proto.v1.AdminGrpc;
import dengine.proto.v1.AuthGrpc;
import dengine.proto.v1.LifecycleGrpc;
import dengine.proto.v1.ServiceGrpc;
import dengine.proto.v1.SessionGrpc;
import dengine.proto.v1.WatchesGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class MethodPermissionTest {

  private static final Caller ADA = new Caller("ada", 1);
  private static final Caller ROOT = new Caller("root", 2);

  private static final AccessRules RULES =
      AccessRules.NONE
          .withUser(new Account("ada", 1, List.of(), Optional.empty()), new byte[32])
          .withUser(new Account("root", 2, List.of(), Optional.empty()), new byte[32])
          .withGrant("root", Role.ADMIN)
          .withEnabled(true);

  private static Stream<ServiceDescriptor> services() {
    return Stream.of(
        RaftClientServiceGrpc.getServiceDescriptor(),
        ClusterManagementServiceGrpc.getServiceDescriptor(),
        AdminGrpc.getServiceDescriptor(),
        AuthGrpc.getServiceDescriptor(),
        LifecycleGrpc.getServiceDescriptor(),
        SessionGrpc.getServiceDescriptor(),
        ServiceGrpc.getServiceDescriptor(),
        WatchesGrpc.getServiceDescriptor());
  }

  @Test
  void everyMethodHasAPermission() {
    assertThat(services().flatMap(service -> service.getMethods().stream()))
        .extracting(MethodDescriptor::getFullMethodName)
        .allSatisfy(method -> assertThat(MethodPermission.of(method)).as(method).isPresent());
  }

  /// Who may call what, as one table: a change of it is seen here.
  @Test
  void tableOfMethodsAndCallersIsAsDesigned() {
    Map<String, String> table = new TreeMap<>();
    services()
        .flatMap(service -> service.getMethods().stream())
        .forEach(
            method -> {
              MethodPermission permission =
                  MethodPermission.of(method.getFullMethodName()).orElseThrow();
              table.put(
                  method.getFullMethodName().replaceAll(".*\\.", ""),
                  (permission.permits(RULES, Caller.NOBODY) ? "nobody " : "")
                      + (permission.permits(RULES, ADA) ? "user " : "")
                      + (permission.permits(RULES, ROOT) ? "administrator " : "")
                      + (permission.peers() ? "node" : ""));
            });

    assertThat(table)
        .containsEntry("Auth/SignIn", "nobody user administrator ")
        .containsEntry("Auth/ListUsers", "administrator ")
        .containsEntry("Auth/ChangeUsers", "administrator ")
        .containsEntry("Session/Open", "user administrator ")
        .containsEntry("Service/Submit", "user administrator ")
        .containsEntry("Service/Query", "user administrator ")
        .containsEntry("Service/Subscribe", "user administrator ")
        .containsEntry("Watches/Watch", "user administrator ")
        .containsEntry("Lifecycle/WatchState", "user administrator ")
        .containsEntry("Admin/Status", "user administrator node")
        .containsEntry("Admin/ListMembers", "user administrator ")
        .containsEntry("Admin/WatchMembers", "user administrator ")
        .containsEntry("Admin/ChangeMembers", "administrator ")
        .containsEntry("Admin/TransferLeadership", "administrator ")
        .containsEntry("Admin/Drain", "administrator ")
        .containsEntry("Admin/Upgrade", "administrator ")
        .containsEntry("Admin/CreateSnapshot", "administrator ")
        .containsEntry("Admin/SaveSnapshot", "administrator ")
        .containsEntry("RaftClientService/HandleClientWrite", "user administrator ")
        .containsEntry("RaftClientService/HandleClientRead", "user administrator ")
        .containsEntry("RaftClientService/HandleClientScan", "user administrator ")
        .containsEntry("RaftClientService/Watch", "user administrator ")
        .containsEntry("RaftClientService/WatchMembership", "user administrator ")
        .containsEntry("ClusterManagementService/JoinCluster", "administrator node")
        .containsEntry("ClusterManagementService/UpdateClusterConf", "administrator ")
        .containsEntry("ClusterManagementService/GetClusterMetadata", "user administrator node")
        .containsEntry("ClusterManagementService/DiscoverLeader", "user administrator node")
        .containsEntry("Admin/ReadIndex", "administrator ")
        .hasSize(28);
  }

  @Test
  void theBackupRoleAddsOnlyTheMethodsThatABackupNeeds() {
    AccessRules granted = RULES.withGrant("ada", Role.BACKUP);

    assertThat(services().flatMap(service -> service.getMethods().stream()))
        .filteredOn(
            method -> {
              MethodPermission needed =
                  MethodPermission.of(method.getFullMethodName()).orElseThrow();
              return needed.permits(granted, ADA) && !needed.permits(RULES, ADA);
            })
        .extracting(MethodDescriptor::getBareMethodName)
        .containsExactlyInAnyOrder("ReadIndex", "CreateSnapshot", "SaveSnapshot");
  }

  @Test
  void callerOfARecreatedAccountIsNotAUser() {
    assertThat(new MethodPermission(Level.USER, false).permits(RULES, new Caller("ada", 7)))
        .isFalse();
  }
}
