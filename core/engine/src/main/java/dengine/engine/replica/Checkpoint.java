package dengine.engine.replica;

/// The digest of a state after the entry with this index was applied.
public record Checkpoint(long index, long digest) {}
