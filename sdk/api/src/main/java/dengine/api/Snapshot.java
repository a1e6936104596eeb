package dengine.api;

/// Describes a completed snapshot of one node.
///
/// @param nodeId the node that took it
/// @param index index of the last log entry it includes
/// @param term the term of that entry
/// @param bytes length of what [Admin#saveSnapshot] writes for it, not of its files on the node
/// @param createdMillis when it was taken, in milliseconds since 1970
public record Snapshot(int nodeId, long index, long term, long bytes, long createdMillis) {}
