package dengine.kv.history;

/// The combined result of the history compaction entries in the log. This is replicated state.
///
/// @param byClient the highest revision at which a client compacted; 0 if none did
/// @param oldestChanges the oldest revision whose changes no compaction has removed; 0 if there was
///     no compaction
/// @param started whether a client has turned the history on for the whole cluster
public record Compactions(long byClient, long oldestChanges, boolean started) {

  public static final Compactions NONE = new Compactions(0, 0, false);

  private static final long FACTOR = 0x9e3779b97f4a7c15L;

  /// The share of the store's digest; 0 for [#NONE].
  public long digest() {
    return ((byClient * FACTOR + oldestChanges) * FACTOR + (started ? 1 : 0)) * FACTOR;
  }
}
