package dengine.engine.loop;

import dengine.engine.spi.Clock;

/// Detects that the machine was suspended. While a virtual machine is suspended or migrated, its
/// monotonic clock stops; the wall clock keeps running, or is corrected afterwards. A lease that is
/// measured by the monotonic clock alone would outlive the promises of the other nodes.
///
/// A suspension shows as the wall clock advancing further than the monotonic clock. A wall-clock
/// jump looks the same, but only means that reads must contact a quorum until the next heartbeat.
///
/// Owned by the event loop, except [#offset].
final class SuspensionDetector {

  /// A suspension up to this long is not noticed; leases are shorter by it.
  static final long TOLERATED_NANOS = 5_000_000;

  private static final long NANOS_PER_MILLI = 1_000_000;

  private final Clock clock;
  private long offset;
  private long noticedAt = Long.MIN_VALUE;

  SuspensionDetector(Clock clock) {
    this.clock = clock;
    this.offset = offset(clock);
  }

  /// By how much the wall clock is ahead of the monotonic one. Any thread.
  ///
  /// The wall clock is read first: a suspension between the two readings then concerns only what
  /// comes after the reader's last look at the wall.
  static long offset(Clock clock) {
    long wall = clock.wallMillis() * NANOS_PER_MILLI;
    return wall - clock.nanoTime();
  }

  /// Compares the clocks again; called in every turn.
  ///
  /// @return the current offset
  long look() {
    long current = offset(clock);
    if (current - offset > TOLERATED_NANOS) {
      noticedAt = clock.nanoTime();
    }
    offset = current;
    return current;
  }

  /// Whether the machine ran all the time since then, as far as can be told.
  boolean ranSince(long time) {
    return noticedAt == Long.MIN_VALUE || time - noticedAt > 0;
  }
}
