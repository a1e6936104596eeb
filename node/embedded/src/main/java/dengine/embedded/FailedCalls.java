package dengine.embedded;

/// Calls that failed on a node since its start. Requests that were refused as invalid before they
/// reached the node, and refused watches, are not counted.
///
/// @param overloaded refused because a limit was reached; nothing was done
/// @param notLeader refused because another node leads
/// @param unavailable without effect: no quorum in time, or leadership was being transferred
/// @param outcomeUnknown writes that may or may not have taken effect
/// @param other refused for another reason, or the node was stopping
public record FailedCalls(
    long overloaded, long notLeader, long unavailable, long outcomeUnknown, long other) {}
