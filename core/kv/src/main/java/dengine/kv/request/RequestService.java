package dengine.kv.request;

import java.util.concurrent.CompletableFuture;

/// Executes the requests of all protocols on one node. Thread-safe.
public interface RequestService {

  /// Checks a request against the limits and the caller's permissions, and starts it. Never blocks.
  ///
  /// @return completes within the context's deadline. A failure is a
  ///     [dengine.api.DEngineException], which is not wrapped
  <T> CompletableFuture<T> submit(Request<T> request, RequestContext context);
}
