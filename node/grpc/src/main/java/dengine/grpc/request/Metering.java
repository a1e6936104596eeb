package dengine.grpc.request;

import dengine.api.LeaseRequest;

/// How a request appears in the node's metrics.
public enum Metering {
  /// Not counted: watches, and requests for the members or the leader.
  NONE,
  /// Counted but not timed: calls that wait for another client, such as for a lock.
  WAIT,
  /// Counted as a request and timed as a read.
  REQUEST,
  /// Counted as a request and, once acknowledged, as a write with its latency.
  WRITE;

  static Metering of(Request<?> request) {
    return switch (request) {
      case Request.Put unused -> WRITE;
      case Request.Delete unused -> WRITE;
      case Request.CompareAndSwap unused -> WRITE;
      case Request.Commit unused -> WRITE;
      case Request.Compact unused -> WRITE;
      case Request.Get unused -> REQUEST;
      case Request.GetMany unused -> REQUEST;
      case Request.ScanPage unused -> REQUEST;
      case Request.Query unused -> REQUEST;
      case Request.TimeLeft unused -> REQUEST;
      case Request.Lease(LeaseRequest operation) ->
          operation instanceof LeaseRequest.ListAll ? REQUEST : WRITE;
      case Request.WatchKey unused -> NONE;
      case Request.WatchPrefix unused -> NONE;
      case Request.WatchRange unused -> NONE;
      case Request.ListMembers unused -> NONE;
      case Request.FindLeader unused -> NONE;
    };
  }
}
