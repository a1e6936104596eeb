package dengine.grpc.service;

import dengine.proto.v1.ExportRowsRequest;
import dengine.proto.v1.ExportedRows;
import dengine.proto.v1.ServiceInfo;
import java.util.List;
import java.util.function.Consumer;

/// Shows the services in a backup with the messages of `service_tools.proto`. Not thread-safe.
public interface BackupInspector extends AutoCloseable {

  /// Describes the services.
  List<ServiceInfo> list();

  /// Passes on the messages of an export.
  void export(ExportRowsRequest request, Consumer<ExportedRows> sink);

  @Override
  void close();
}
