package dengine.grpc.call;

/// Requests that a node has served over the network since it was started.
///
/// @param requests reads and writes received
/// @param writes acknowledged writes among them
/// @param writeNanos sum of the times from the arrival of a write to its acknowledgement, in
///     nanoseconds
/// @param watches open watches
public record ServiceActivity(long requests, long writes, long writeNanos, int watches) {}
