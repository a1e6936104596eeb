package dengine.engine;

/// A node's storage statistics since it started.
///
/// @param forces number of syncs of the log
/// @param forceNanos nanoseconds that these syncs took in total
/// @param disposalBytes bytes of deleted files whose space is not free yet
public record StorageActivity(long forces, long forceNanos, long disposalBytes) {}
