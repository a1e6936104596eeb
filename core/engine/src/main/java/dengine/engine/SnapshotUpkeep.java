package dengine.engine;

/// What a node has done since its start to write its snapshots and keep their data intact.
///
/// @param bytesWritten by snapshots, without the parts that they reused or linked
/// @param scrubs finished verifications of the data that snapshots reuse
/// @param scrubsFailed verifications that found corrupt data, or could not read it
/// @param pendingLogBytes the size of the entries that were applied since the newest snapshot
public record SnapshotUpkeep(
    long bytesWritten, long scrubs, long scrubsFailed, long pendingLogBytes) {}
