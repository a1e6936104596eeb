package dengine.engine.memory;

import dengine.engine.spi.MemoryBudget;

/// The table of every limit that is derived from a node's [MemoryBudget]. Each row is a numerator,
/// a denominator and, for some, a minimum.
///
/// The shares are independent upper limits, not reservations. `docs/limits.md` says
/// what happens when each is reached.
public enum MemoryShare {

  /// Keys, values and indexes of the in-memory store. Superseded records may take another 20 % of
  /// the budget.
  DATA(40, 100),

  /// The largest quota of the in-memory store, see [#maxDataBytes].
  MAX_DATA(75, 100),

  /// The in-memory store with its superseded records, see [#supersededBytes].
  MAX_DATA_AND_SUPERSEDED(85, 100),

  /// The in-memory store's old and new state together, while it restores a snapshot.
  DATA_DURING_RESTORE(70, 100),

  /// Leases and the names of their keys, which the RocksDB store keeps on the heap.
  ROCKSDB_LEASES(20, 100),

  /// Commands that callers are waiting for.
  PENDING_WRITES(1, 8, 16 << 20),

  /// The result of one query or transaction.
  RESPONSE(1, 16, 4 << 20),

  /// The result of one range read through etcd's protocol, whose clients often do not page. Only
  /// one read at a time exceeds [#RESPONSE].
  ETCD_RANGE(1, 6, 4 << 20),
  /// Unread events in the buffers of all watches.
  WATCH_BUFFERS(1, 16),

  /// The registrations of all watches.
  WATCHES(1, 16, 16 << 20),

  /// Requests in flight and unread responses on one port. The share is small because a request
  /// exists about four times: as received, as parsed, in the log, and as sent to peers.
  REQUESTS(1, 20),

  /// Log entries that have not been applied yet.
  UNAPPLIED_ENTRIES(1, 32, 4 << 20),

  /// Recent changes that are queued for watches.
  WATCH_HISTORY(1, 32, 1 << 20),

  /// The in-memory store's history, in addition to half of what the data leaves free of [#DATA].
  VERSION_HISTORY(1, 32, 1 << 20),

  /// The most recent log entries, cached for replication.
  LOG_TAIL(1, 64, 1 << 20),

  /// Large range reads that run concurrently. This is a count, not bytes: one per GiB.
  LARGE_RANGE_READS(1, 1 << 30, 1),

  /// Log entries until the next snapshot of a large state. This is a count, and the log's index
  /// takes 8 to 16 bytes for each.
  ENTRIES_BETWEEN_SNAPSHOTS(1, 512, 1_000_000),

  /// Requests that are still arriving on one port. A share of [#directBytes].
  ARRIVING_REQUESTS(1, 4),

  /// Watch events that were sent but not read yet. A share of [#directBytes].
  EVENTS_IN_FLIGHT(1, 8);

  /// Leaves 8 MiB for arriving requests.
  private static final long MIN_DIRECT_BYTES = 32L << 20;

  /// The heap that a busy node needs regardless of its data.
  private static final long BASE_BYTES = 48L << 20;

  private final int numerator;
  private final int denominator;
  private final long minimum;

  MemoryShare(int numerator, int denominator) {
    this(numerator, denominator, 0);
  }

  MemoryShare(int numerator, int denominator, long minimum) {
    this.numerator = numerator;
    this.denominator = denominator;
    this.minimum = minimum;
  }

  /// This share of a budget's heap.
  public long of(MemoryBudget budget) {
    return of(budget.heapBytes());
  }

  /// This share of a number of bytes.
  public long of(long totalBytes) {
    return Math.max(minimum, totalBytes / denominator * numerator);
  }

  /// The maximum amount of data that the in-memory store can hold, whatever its configured quota.
  /// This depends on the whole heap, because a configured quota may exceed a node's budget.
  public static long maxDataBytes() {
    return Math.max(DATA.of(MemoryBudget.wholeHeap()), MAX_DATA.of(heapAboveBase()));
  }

  /// The superseded records that the in-memory store may keep in addition to this quota.
  public static long supersededBytes(long quota) {
    return Math.clamp(MAX_DATA_AND_SUPERSEDED.of(heapAboveBase()) - quota, 0, quota / 2);
  }

  private static long heapAboveBase() {
    return MemoryBudget.wholeHeap().heapBytes() - BASE_BYTES;
  }

  /// The direct memory limit for a budget: the same fraction as the budget is of the heap, but at
  /// least 32 MiB if the JVM allows that much.
  ///
  /// @param jvmDirectBytes the JVM's limit for direct memory
  public static long directBytes(MemoryBudget budget, long jvmDirectBytes) {
    double fraction = (double) budget.heapBytes() / MemoryBudget.wholeHeap().heapBytes();
    return Math.max((long) (jvmDirectBytes * fraction), Math.min(jvmDirectBytes, MIN_DIRECT_BYTES));
  }
}
