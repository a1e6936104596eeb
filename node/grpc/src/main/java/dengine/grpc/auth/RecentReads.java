package dengine.grpc.auth;

import dengine.api.lock.BargingLock;
import dengine.kv.access.Caller;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// Remembers the mirrors that have a line in the audit log for the current minute. Each may read a
/// hundred pages a second, whose lines would be identical, and would displace all others.
/// Thread-safe.
final class RecentReads {
  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /// Beyond this total length of the subjects, further readers get a line for each page.
  private static final int MAX_CHARS = 1 << 20;

  private static final int OVERHEAD_CHARS = 256;

  private record Reader(Caller caller, String origin, String subject) {}

  private final BargingLock lock = new BargingLock();
  private final Set<Reader> recorded = new HashSet<>();
  private long chars;
  private long since;

  /// Notes a read, and returns whether it needs a line.
  boolean isNew(Caller caller, String origin, String subject, long now) {
    try (var held = lock.hold()) {
      if (recorded.isEmpty() || now - since >= INTERVAL_NANOS) {
        recorded.clear();
        chars = 0;
        since = now;
      }
      Reader reader = new Reader(caller, origin, subject);
      if (recorded.contains(reader)) {
        return false;
      }
      chars += OVERHEAD_CHARS + subject.length();
      if (chars <= MAX_CHARS) {
        recorded.add(reader);
      }
      return true;
    }
  }
}
