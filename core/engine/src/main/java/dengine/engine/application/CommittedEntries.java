package dengine.engine.application;

import dengine.raft.Entry;
import dengine.raft.Position;
import java.util.List;

/// A part of a node's log that is committed and durable.
///
/// @param base the log has no entry up to this position
/// @param lastIndex the last entry that could have been read
/// @param entries empty unless the first one that was asked for lies between the two
public record CommittedEntries(Position base, long lastIndex, List<Entry> entries) {}
