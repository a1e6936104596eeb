package dengine.cli.cluster;

import dengine.cli.context.CommandException;
import dengine.cli.context.ServiceToolCalls;
import dengine.proto.v1.IndexInfo;
import dengine.proto.v1.IndexReference;
import dengine.proto.v1.ListServicesRequest;
import dengine.proto.v1.ServiceInfo;
import java.util.ArrayList;
import java.util.List;

/// Names the rows that cause the problems of indexes. A node's status has no keys, because anyone
/// may read it, so this asks the tools for services, which check the user's permissions.
final class IndexFaults {
  private IndexFaults() {}

  /// One line for each of the first such rows, as far as the node shows them to this user.
  static List<String> of(ServiceToolCalls tools) {
    List<String> lines = new ArrayList<>();
    try {
      var all = tools.read(node -> node.listServices(ListServicesRequest.getDefaultInstance()));
      for (ServiceInfo service : all.getServicesList()) {
        service.getIndexesList().stream()
            .filter(index -> index.getDeclared() && index.getProblems() > 0)
            .forEach(index -> lines.addAll(of(tools, service.getName(), index)));
      }
      return lines;
    } catch (CommandException unavailable) {
      return lines; // the warning names a command that explains why
    }
  }

  private static List<String> of(ServiceToolCalls tools, String service, IndexInfo index) {
    var reference =
        IndexReference.newBuilder()
            .setService(service)
            .setTable(index.getTable())
            .setId(index.getId());
    return tools.read(node -> node.listIndexProblems(reference.build())).getExamplesList().stream()
        .map(row -> "service %s, index %s: %s".formatted(service, index.getName(), row))
        .toList();
  }
}
