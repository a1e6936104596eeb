package dengine.kv.watch;

/// Statistics about the watches of a node.
///
/// @param watchers number of open watches
/// @param delivered change events delivered so far
/// @param overflows watches that ended so far because they, or the node, were too slow
/// @param oldestRevision the oldest revision that a watch may start from
/// @param historySize changes in the history
/// @param historyBytes bytes that they hold, roughly
/// @param expiries expired keys removed so far, watched or not
public record WatchActivity(
    int watchers,
    long delivered,
    long overflows,
    long oldestRevision,
    long historySize,
    long historyBytes,
    long expiries) {}
