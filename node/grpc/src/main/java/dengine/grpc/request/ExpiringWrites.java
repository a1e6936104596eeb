package dengine.grpc.request;

import dengine.api.Bytes;
import dengine.api.Swap;
import dengine.api.expiry.Expiry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// The writes of an `AsyncClient` that take an [Expiry] instead of a `Duration`. The caller must
/// check the upper limit of a time to live.
public interface ExpiringWrites {

  /// See `AsyncClient.put`.
  CompletableFuture<Long> put(Bytes key, Bytes value, Expiry expiry);

  /// See `AsyncClient.compareAndSwap`.
  CompletableFuture<Swap> compareAndSwap(
      Bytes key, Optional<Bytes> expected, Bytes value, Expiry expiry);
}
