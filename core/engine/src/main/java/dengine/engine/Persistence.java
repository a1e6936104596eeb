package dengine.engine;

import java.time.Duration;

/// What must have happened to an entry before the node acknowledges it.
public sealed interface Persistence {

  /// The entry is synced to disk: it survives a power cut of every node at once. The default.
  record DiskFirst() implements Persistence {}

  /// The entry is handed to the operating system: it survives the death of every process, but not a
  /// power cut. It is synced within `flushInterval`. Term and vote are synced before any answer in
  /// this mode, too.
  ///
  /// @param flushInterval 1 ms to 1 minute
  record MemFirst(Duration flushInterval) implements Persistence {
    public MemFirst {
      if (flushInterval.toMillis() < 1 || flushInterval.toMillis() > 60_000) {
        throw new IllegalArgumentException(
            "flushInterval = " + flushInterval + ", permitted: 1 ms to 1 minute");
      }
    }
  }
}
