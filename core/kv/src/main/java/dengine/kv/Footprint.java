package dengine.kv;

/// The size of a store, as of its last applied batch.
///
/// @param keys number of keys
/// @param liveBytes bytes of the newest records: keys, values, and a header each, of 44 to 51 bytes
///     in memory, 25 on disk
/// @param heldBytes bytes of the arrays in memory, or of the files on disk, that hold records;
///     includes older versions and free space
/// @param indexBytes bytes of memory for indexes, or for the buffers and caches of a store on disk,
///     roughly
public record Footprint(long keys, long liveBytes, long heldBytes, long indexBytes) {}
