package dengine.grpc.service;

import dengine.proto.v1.ChangeRowsRequest;
import dengine.proto.v1.ChangeRowsResponse;
import dengine.proto.v1.DropRequest;
import dengine.proto.v1.DropResponse;
import dengine.proto.v1.PauseResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Carries out the calls of `data_tools.proto` on one node. It checks no permissions. Thread-safe.
public interface DataEditor {

  /// Puts and deletes rows.
  CompletableFuture<ChangeRowsResponse> change(ChangeRowsRequest request, Duration deadline);

  /// Pauses or resumes the timers and consumers of a service.
  CompletableFuture<PauseResponse> setPaused(String service, boolean paused, Duration deadline);

  /// Starts to delete a table or a service.
  CompletableFuture<DropResponse> drop(DropRequest request, Duration deadline);
}
