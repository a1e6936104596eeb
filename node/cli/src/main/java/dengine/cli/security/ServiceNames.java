package dengine.cli.security;

import dengine.api.Bytes;
import dengine.api.KeyRange;
import dengine.api.Permission;
import dengine.cli.context.CommandContext;
import dengine.cli.context.CommandException;
import dengine.cli.context.ConnectionOptions;
import dengine.cli.context.ServiceToolCalls;
import dengine.kv.access.AccessRules;
import dengine.proto.v1.ListServicesRequest;
import dengine.proto.v1.ServiceInfo;
import java.util.List;

/// Finds permissions whose service may be misspelled. They are only a warning, because a role may
/// be created before its service is deployed.
final class ServiceNames {

  private ServiceNames() {}

  static void warnOfUnknown(
      CommandContext context, ConnectionOptions cluster, List<Permission> permissions) {
    List<Permission> ofServices =
        permissions.stream()
            .filter(it -> it.range().from().startsWith(Bytes.of(AccessRules.SERVICES)))
            .toList();
    List<String> names = ofServices.isEmpty() ? List.of() : running(context, cluster);
    for (Permission permission : ofServices) {
      if (!names.isEmpty() && names.stream().noneMatch(name -> concerns(permission, name))) {
        context.report(
            "warning: the permission \"%s\" matches none of the running services, which are %s"
                .formatted(permission, names));
      }
    }
  }

  /// Empty if no node lists its services, for example without `monitoring.service_tools`.
  private static List<String> running(CommandContext context, ConnectionOptions cluster) {
    List<String> endpoints = cluster.endpoints(context).endpoints();
    try (var tools =
        new ServiceToolCalls(cluster.connector(context), endpoints, cluster.timeout())) {
      return tools
          .read(node -> node.listServices(ListServicesRequest.getDefaultInstance()))
          .getServicesList()
          .stream()
          .map(ServiceInfo::getName)
          .toList();
    } catch (CommandException unknown) {
      return List.of();
    }
  }

  private static boolean concerns(Permission permission, String service) {
    KeyRange parts = KeyRange.prefix(AccessRules.SERVICES + service + "/");
    return parts.contains(permission.range().from()) || permission.includes(parts.from());
  }
}
