package dengine.api;

/// The consistency of a read, and what it costs.
public enum ReadPolicy {

  /// Linearizable under every fault, clock faults included: the leader first confirms its
  /// leadership with a quorum (ReadIndex). Reads that arrive together share one round.
  LINEARIZABLE,

  /// Served by the leader alone while its leader lease is valid. Linearizable as long as the rates
  /// of the nodes' clocks differ by less than the configured bound.
  LEASE,

  /// Served by any node from its applied state, which may be stale. That state is committed and
  /// consistent, and on one node it never goes back in time. A restarted node therefore waits until
  /// it has caught up, and fails with [ClusterUnavailableException] if it cannot.
  EVENTUAL
}
