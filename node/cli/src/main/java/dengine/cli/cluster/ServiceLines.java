package dengine.cli.cluster;

import dengine.cli.output.Json;
import dengine.cli.output.Sizes;
import dengine.proto.v1.ServiceStatus;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/// What `status` shows of a stored service.
final class ServiceLines {
  private ServiceLines() {}

  static String text(ServiceStatus service) {
    StringJoiner line = new StringJoiner("; ", "Service " + service.getName() + ": ", ".");
    line.add(
        service.hasBytes()
            ? Sizes.of(service.getBytes(), service.getEstimated())
            : "size not shown");
    if (service.getDropping()) {
      return line.add("it is being dropped").toString();
    }
    if (service.getUnused()) {
      line.add("no member uses it");
    }
    for (ServiceStatus.Table table : service.getRemovedTablesList()) {
      line.add(
          "the removed table %s takes %s%s"
              .formatted(
                  table.getName(),
                  Sizes.of(table.getBytes(), table.getEstimated()),
                  table.getDropping() ? ", and is being dropped" : ""));
    }
    if (service.getPaused()) {
      line.add(
          "timers and consumers are paused until `dengine service resume %s`"
              .formatted(service.getName()));
    }
    return line.toString();
  }

  static Map<String, @Nullable Object> json(ServiceStatus service) {
    return Json.object(
        "name", service.getName(),
        "bytes", service.hasBytes() ? service.getBytes() : null,
        "estimated", service.getEstimated(),
        "unused", service.getUnused(),
        "dropping", service.getDropping(),
        "paused", service.getPaused(),
        "removed_tables", service.getRemovedTablesList().stream().map(ServiceLines::json).toList());
  }

  private static Map<String, @Nullable Object> json(ServiceStatus.Table table) {
    return Json.object(
        "name", table.getName(),
        "bytes", table.getBytes(),
        "estimated", table.getEstimated(),
        "dropping", table.getDropping());
  }
}
