package dengine.bench.etcd;

import dengine.bench.measure.BenchOptions;
import java.time.Duration;

/// How long the sides of a comparison run.
///
/// @param warmUp the unmeasured time for each side
/// @param slots the number of measured slots for each side
/// @param slot the length of each
/// @param sustained whether the slots are long enough to include the background work of writes
record Schedule(Duration warmUp, int slots, Duration slot, boolean sustained) {

  /// Short slots, for reads and for bursts of writes.
  static Schedule of(BenchOptions options) {
    return new Schedule(options.warmUp(), options.slots(), options.slot(), false);
  }
}
