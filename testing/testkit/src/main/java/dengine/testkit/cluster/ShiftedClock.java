package dengine.testkit.cluster;

import dengine.engine.spi.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/// The clock of all nodes of a cluster: that of this machine, put forward by a test.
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
