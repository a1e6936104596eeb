package dengine.engine;

import java.time.Duration;

/// The durability mode: how safely an entry must be stored before the node acknowledges it.
public sealed interface Persistence {

  /// The entry is synced to disk: it survives a power failure of every node at once. The default.
  record DiskFirst() implements Persistence {}

  /// The entry is handed to the operating system, and synced within `flushInterval`. It survives a
  /// crash of every process, but not a power failure. The term and vote are still synced before any
  /// response is sent.
  ///
  /// @param flushInterval 1 ms to 1 minute
  record MemFirst(Duration flushInterval) implements Persistence {
    /// Throws [IllegalArgumentException] unless `flushInterval` is between 1 ms and 60 s.
    public MemFirst {
      if (flushInterval.toMillis() < 1 || flushInterval.toMillis() > 60_000) {
        throw new IllegalArgumentException(
            "flushInterval = " + flushInterval + ", permitted: 1 ms to 1 minute");
      }
    }
  }
}
