package dengine.kv.dedup;

import dengine.api.KeyValue;
import dengine.api.RangeResult;
import dengine.api.TransactionResult;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.atomic.AtomicLong;

/// Caches the reads of recent deduplicated transactions, for clients that lose the response and
/// retry. Every node computes the same results, so the next leader has them too. They are not part
/// of the replicated state or of snapshots. Confined to the apply thread.
final class RecentReads {

  private static final int MAX_BYTES = 4 << 20;

  /// What the objects around a key and its value take.
  private static final int PART_BYTES = 160;

  private final SequencedMap<Long, TransactionResult> byRevision = new LinkedHashMap<>();
  private final AtomicLong forgotten = new AtomicLong();
  private long bytes;

  /// Hides the results up to a revision, which the next [#remember] frees. Any thread.
  void forget(long revision) {
    forgotten.accumulateAndGet(revision, Math::max);
  }

  void remember(TransactionResult result) {
    long size = bytesOf(result);
    if (size <= MAX_BYTES / 2) {
      byRevision.put(result.revision(), result);
      bytes += size;
    }
    while (bytes > MAX_BYTES
        || (!byRevision.isEmpty() && byRevision.firstEntry().getKey() <= forgotten.get())) {
      bytes -= bytesOf(byRevision.pollFirstEntry().getValue());
    }
  }

  /// The whole result if it is still here; otherwise what is known of it.
  Object recall(EvictedResult known) {
    TransactionResult result = byRevision.get(known.revision());
    return result == null || known.revision() <= forgotten.get() ? known : result;
  }

  private static long bytesOf(TransactionResult result) {
    long size = PART_BYTES * (1L + result.removed().size() + result.ranges().size());
    for (Optional<KeyValue> found : result.found()) {
      size += found.isPresent() ? bytesOf(found.get()) : Long.BYTES;
    }
    for (RangeResult range : result.ranges()) {
      size += range.entries().stream().mapToLong(entry -> bytesOf(entry.keyValue())).sum();
    }
    for (TransactionResult nested : result.nested()) {
      size += bytesOf(nested);
    }
    return size;
  }

  private static long bytesOf(KeyValue record) {
    return (long) PART_BYTES + record.key().length() + record.value().length();
  }
}
