package dengine.embedded;

import dengine.kv.VersionHistory;
import dengine.kv.watch.WatchLimits;
import dengine.raft.RaftOptions;

/// Fits the default bounds of queues and buffers to the heap: what is right for a server would fill
/// a heap of 160 MiB on its own. A bound that was configured otherwise stays as it is.
///
/// The store takes 40 % of the heap for data, and up to half as much again for superseded records.
final class HeapShares {

  private static final long LEAST_UNAPPLIED = 4L << 20;
  private static final long LEAST_TAIL = 1L << 20;

  private HeapShares() {}

  static RaftOptions fit(RaftOptions options) {
    return fit(options, Runtime.getRuntime().maxMemory());
  }

  static RaftOptions fit(RaftOptions options, long heap) {
    RaftOptions standard = RaftOptions.DEFAULT;
    return new RaftOptions(
        options.electionTimeout(),
        options.heartbeatInterval(),
        options.clockDriftBound(),
        options.maxMessageBytes(),
        options.maxInflightMessages(),
        options.maxInflightBytes(),
        share(
            options.maxUnappliedBytes(), standard.maxUnappliedBytes(), heap / 32, LEAST_UNAPPLIED),
        share(options.maxTailBytes(), standard.maxTailBytes(), heap / 64, LEAST_TAIL),
        options.maxApplyBytes(),
        options.maxPendingReads(),
        options.promotionLag(),
        options.oddVoters(),
        options.leaderPatience());
  }

  static WatchLimits fit(WatchLimits limits) {
    return fit(limits, Runtime.getRuntime().maxMemory());
  }

  static WatchLimits fit(WatchLimits limits, long heap) {
    WatchLimits standard = WatchLimits.DEFAULT;
    return limits.withHistory(
        limits.historySize(),
        share(limits.historyBytes(), standard.historyBytes(), heap / 32, LEAST_TAIL));
  }

  static VersionHistory.Bounds fit(VersionHistory.Bounds history) {
    return fit(history, Runtime.getRuntime().maxMemory());
  }

  static VersionHistory.Bounds fit(VersionHistory.Bounds history, long heap) {
    long standard = VersionHistory.Bounds.DEFAULT.bytes();
    return new VersionHistory.Bounds(
        history.versions(),
        share(history.bytes(), standard, heap / 32, LEAST_TAIL),
        history.millis());
  }

  /// The standard bound, or this part of the heap if that is less; another bound as it is.
  private static long share(long configured, long standard, long part, long least) {
    return configured == standard ? Math.clamp(part, least, standard) : configured;
  }
}
