package dengine.cli.export;

import dengine.api.Bytes;
import java.time.Duration;

/// A key in an export or in an etcd snapshot.
///
/// @param ttl the TTL of its lease if it has one, otherwise the time it has left; zero if permanent
/// @param lease the id of its lease, or 0
/// @param createRevision orders keys with a lease, which may be waiting for a lock
public record KeyRecord(Bytes key, Bytes value, Duration ttl, long lease, long createRevision) {}
