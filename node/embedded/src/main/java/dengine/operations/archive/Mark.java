package dengine.operations.archive;

import java.time.Instant;

/// Dates a revision: it was committed by this time of day, and was the cluster's newest one a
/// moment earlier. Entries have only the cluster time, which stands still during outages.
public record Mark(long revision, Instant time) {}
