package dengine.kv.lease;

/// The answer to a transaction that has taken place, without what it has read: it was sent again
/// too late, or this node has no memory for that much.
///
/// @param succeeded whether its conditions were true
/// @param revision at which it took place
public record ForgottenReads(boolean succeeded, long revision) {}
