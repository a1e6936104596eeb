package dengine.kv.history;

import dengine.api.Entry;
import org.jspecify.annotations.Nullable;

/// How the watch of a single key gets past revisions that the history no longer has.
///
/// @param write the key's record if it was written at the first of those revisions, so that the
///     watch must get it as an event; null if the record is older
/// @param next the revision at which the watch continues
public record Skip(@Nullable Entry write, long next) {}
