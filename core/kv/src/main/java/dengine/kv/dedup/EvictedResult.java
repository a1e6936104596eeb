package dengine.kv.dedup;

/// The result of an applied transaction whose reads are unavailable, because the retry came too
/// late or this node does not have enough memory for them.
///
/// @param succeeded whether its conditions were true
/// @param revision at which it took place
public record EvictedResult(boolean succeeded, long revision) {}
