package dengine.engine;

/// What a node's storage has done since the node started, and has yet to do.
///
/// @param forces number of syncs of the log
/// @param forceNanos nanoseconds that these syncs took in total
/// @param disposalBytes bytes of deleted files whose space is not free yet
public record StorageActivity(long forces, long forceNanos, long disposalBytes) {}
