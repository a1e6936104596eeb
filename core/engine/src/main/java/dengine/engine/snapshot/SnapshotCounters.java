package dengine.engine.snapshot;

import dengine.engine.SnapshotActivity;
import dengine.engine.SnapshotUpkeep;
import java.util.concurrent.atomic.LongAdder;

/// Counters for snapshot statistics. Thread-safe.
final class SnapshotCounters {

  final LongAdder taken = new LongAdder();
  final LongAdder failed = new LongAdder();
  final LongAdder sent = new LongAdder();
  final LongAdder received = new LongAdder();
  final LongAdder resumed = new LongAdder();
  final LongAdder transfersFailed = new LongAdder();
  final LongAdder bytesSent = new LongAdder();
  final LongAdder bytesReceived = new LongAdder();
  final LongAdder bytesWritten = new LongAdder();
  final LongAdder scrubs = new LongAdder();
  final LongAdder scrubsFailed = new LongAdder();
  volatile long lastBytes;
  volatile long lastMillis;

  SnapshotUpkeep upkeep(long pendingLogBytes) {
    return new SnapshotUpkeep(
        bytesWritten.sum(), scrubs.sum(), scrubsFailed.sum(), pendingLogBytes);
  }

  SnapshotActivity sum() {
    return new SnapshotActivity(
        taken.sum(),
        failed.sum(),
        lastBytes,
        lastMillis,
        sent.sum(),
        received.sum(),
        resumed.sum(),
        transfersFailed.sum(),
        bytesSent.sum(),
        bytesReceived.sum());
  }
}
