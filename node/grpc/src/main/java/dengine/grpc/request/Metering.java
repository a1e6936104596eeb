package dengine.grpc.request;

import dengine.api.LeaseRequest;
import dengine.kv.request.Request;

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
      case Request.Lease(LeaseRequest.ListAll unused) -> REQUEST;
      case Request.Write<?> unused -> WRITE;
      case Request.Read<?> unused -> REQUEST;
      case Request.ReadOnly unused -> REQUEST;
      case Request.TimeLeft unused -> REQUEST;
      case Request.WatchKey unused -> NONE;
      case Request.WatchPrefix unused -> NONE;
      case Request.WatchRange unused -> NONE;
      case Request.ListMembers unused -> NONE;
      case Request.FindLeader unused -> NONE;
    };
  }
}
