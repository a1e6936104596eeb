package dengine.grpc.request;

import dengine.api.LeaseRequest;
import dengine.grpc.call.RequestCounter;
import java.util.concurrent.CompletableFuture;

/// How a request appears in the node's metrics.
public enum Metering {
  /// Not counted: watches, and requests for the members or the leader.
  NONE,
  /// Counted as a request: reads, and calls that wait for another client, such as for a lock.
  REQUEST,
  /// Counted as a request and, once acknowledged, as a write with its latency.
  WRITE;

  static Metering of(Request<?> request) {
    return switch (request) {
      case Request.Put _,
          Request.Delete _,
          Request.CompareAndSwap _,
          Request.Commit _,
          Request.Compact _ ->
          WRITE;
      case Request.Get _,
          Request.GetMany _,
          Request.ScanPage _,
          Request.Query _,
          Request.TimeLeft _ ->
          REQUEST;
      case Request.Lease(LeaseRequest operation) ->
          operation instanceof LeaseRequest.ListAll ? REQUEST : WRITE;
      case Request.WatchKey _,
          Request.WatchPrefix _,
          Request.WatchRange _,
          Request.ListMembers _,
          Request.FindLeader _ ->
          NONE;
    };
  }

  /// Counts a request that is about to start.
  ///
  /// @return the start time to pass to [#finish]
  long start(RequestCounter counter) {
    if (this != NONE) {
      counter.countRequest();
    }
    return this == WRITE ? System.nanoTime() : 0;
  }

  /// Records the latency of a write that has succeeded.
  void succeed(RequestCounter counter, long startNanos) {
    if (this == WRITE) {
      counter.countWrite(System.nanoTime() - startNanos);
    }
  }

  /// Records a write's latency if it succeeds.
  void finish(RequestCounter counter, long startNanos, CompletableFuture<?> result) {
    if (this == WRITE) {
      var _ =
          result.whenComplete(
              (_, failure) -> {
                if (failure == null) {
                  succeed(counter, startNanos);
                }
              });
    }
  }
}
