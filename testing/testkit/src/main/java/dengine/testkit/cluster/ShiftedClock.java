package dengine.testkit.cluster;

import dengine.engine.spi.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/// The clock that all nodes share: the system clock plus an offset that tests can advance.
final class ShiftedClock implements Clock {

  private final AtomicLong aheadNanos = new AtomicLong();

  void advance(Duration by) {
    if (by.isNegative()) {
      throw new IllegalArgumentException("by = " + by + ", permitted: 0 or more");
    }
    aheadNanos.addAndGet(by.toNanos());
  }

  @Override
  public long nanoTime() {
    return SYSTEM.nanoTime() + aheadNanos.get();
  }

  @Override
  public long wallMillis() {
    return SYSTEM.wallMillis() + Duration.ofNanos(aheadNanos.get()).toMillis();
  }
}
