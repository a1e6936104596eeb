package dengine.api;

/// The result of a compare-and-swap.
///
/// @param succeeded whether the current value was as expected, and the new one was stored
/// @param revision index of the log entry that decided it; the key's new mod revision if
///     `succeeded`
public record Swap(boolean succeeded, long revision) {}
