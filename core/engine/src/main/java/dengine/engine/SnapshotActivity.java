package dengine.engine;

/// A node's snapshot statistics since it started.
///
/// @param taken snapshots taken
/// @param failed attempts to take a snapshot that failed
/// @param lastBytes length of the last snapshot taken; 0 if there is none
/// @param lastMillis how long it took to write the last snapshot, in milliseconds
/// @param sent transfers to peers that completed
/// @param received transfers from peers that completed
/// @param resumed transfers from peers that resumed a partly received file
/// @param transfersFailed transfers in either direction that ended before the file was complete
/// @param bytesSent bytes of files sent
/// @param bytesReceived bytes of files received
public record SnapshotActivity(
    long taken,
    long failed,
    long lastBytes,
    long lastMillis,
    long sent,
    long received,
    long resumed,
    long transfersFailed,
    long bytesSent,
    long bytesReceived) {}
