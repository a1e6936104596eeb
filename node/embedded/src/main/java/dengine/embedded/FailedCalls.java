package dengine.embedded;

/// Counts of the calls that failed on a node since its start. Requests that were rejected as
/// invalid before they reached the node, and rejected watches, are not counted.
///
/// @param overloaded rejected because a limit was reached; nothing was done
/// @param notLeader rejected because another node leads
/// @param unavailable had no effect: no quorum in time, or leadership was being transferred
/// @param outcomeUnknown writes that may or may not have taken effect
/// @param other rejected for another reason, or the node was stopping
public record FailedCalls(
    long overloaded, long notLeader, long unavailable, long outcomeUnknown, long other) {}
