package dengine.operations.tools;

import dengine.api.InvalidRequestException;
import dengine.grpc.service.DataEditor;
import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.DropResponse;
import dengine.proto.v1.PauseResponse;
import dengine.tables.DataTools;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The [DataEditor] of a node of any kind.
///
/// @param tables empty unless the node has the key-value store
public record NodeDataEditor(Optional<DataTools> tables) implements DataEditor {

  @Override
  public CompletableFuture<ChangeRowsResponse> change(
      ChangeRowsRequest request, Duration deadline) {
    return required().change(request, deadline);
  }

  @Override
  public CompletableFuture<DropResponse> drop(DropRequest request, Duration deadline) {
    return required().drop(request, deadline);
  }

  @Override
  public CompletableFuture<PauseResponse> setPaused(
      String service, boolean paused, Duration deadline) {
    if (tables.isEmpty()) {
      throw new InvalidRequestException(
          "only a service with tables can be paused; to stop the side effects of a service with"
              + " plain fields, start the application without its consumers");
    }
    return required().setPaused(service, paused, deadline);
  }

  private DataTools required() {
    return tables.orElseThrow(() -> new InvalidRequestException("this cluster has no tables"));
  }
}
