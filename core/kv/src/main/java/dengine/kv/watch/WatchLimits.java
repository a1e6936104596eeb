package dengine.kv.watch;

import dengine.api.WatchOptions;
import java.time.Duration;

/// The limits of the watches of a node.
///
/// @param historySize the maximum number of recent changes that are queued for watches, 1 to
///     16,777,216. Without a [dengine.kv.VersionHistory], a watch can only start within these
/// @param historyBytes the maximum total size of these changes, at least 1
/// @param bufferSize the maximum number of events in the buffer of a watch, 1 to
///     [WatchOptions#LARGEST_BUFFER]
/// @param bufferBytes the maximum total size of these events if there is more than one, at least 1
/// @param maxWatchers the maximum number of watches of all protocols, at least 0. The memory budget
///     limits them too
/// @param progressInterval time between two progress events of a watch, roughly; zero for none
public record WatchLimits(
    int historySize,
    long historyBytes,
    int bufferSize,
    long bufferBytes,
    int maxWatchers,
    Duration progressInterval) {

  /// The maximum number of changes that a history may have.
  public static final int LARGEST_HISTORY = 1 << 24;

  /// A history of 65,536 changes or 32 MiB, buffers of 1024 events or 4 MiB, a million watches,
  /// progress every 30 s. A single entry may remove a thousand expired keys, and each is an event.
  public static final WatchLimits DEFAULT =
      new WatchLimits(65_536, 32L << 20, 1024, 4L << 20, 1_000_000, Duration.ofSeconds(30));

  /// Throws [IllegalArgumentException] if a value is out of range.
  public WatchLimits {
    inRange("historySize", historySize, 1, LARGEST_HISTORY);
    inRange("historyBytes", historyBytes, 1, Long.MAX_VALUE);
    inRange("bufferSize", bufferSize, 1, WatchOptions.LARGEST_BUFFER);
    inRange("bufferBytes", bufferBytes, 1, Long.MAX_VALUE);
    inRange("maxWatchers", maxWatchers, 0, Integer.MAX_VALUE);
    if (progressInterval.isNegative()) {
      throw new IllegalArgumentException(
          "progressInterval = " + progressInterval + ", permitted: >= 0");
    }
  }

  /// The same limits with another bound for the history.
  public WatchLimits withHistory(int changes, long bytes) {
    return new WatchLimits(changes, bytes, bufferSize, bufferBytes, maxWatchers, progressInterval);
  }

  /// The same limits with another bound for the buffer of a watch.
  public WatchLimits withBuffer(int events, long bytes) {
    return new WatchLimits(historySize, historyBytes, events, bytes, maxWatchers, progressInterval);
  }

  /// The same limits with another number of watches.
  public WatchLimits withMaxWatchers(int max) {
    return new WatchLimits(
        historySize, historyBytes, bufferSize, bufferBytes, max, progressInterval);
  }

  /// The same limits with another interval of progress events.
  public WatchLimits withProgressInterval(Duration interval) {
    return new WatchLimits(
        historySize, historyBytes, bufferSize, bufferBytes, maxWatchers, interval);
  }

  private static void inRange(String field, long value, long min, long max) {
    if (value < min || value > max) {
      throw new IllegalArgumentException(
          field + " = " + value + ", permitted: " + min + " to " + max);
    }
  }
}
