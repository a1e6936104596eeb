package dengine.engine.latency;

/// The timers of a node's write path.
///
/// @param fsync each sync of the log
/// @param commit from appending a batch until a quorum has stored it; sampled, on the leader only
/// @param apply each batch that the state machine applies
public record WriteStages(StageTimer fsync, StageTimer commit, StageTimer apply) {}
