package dengine.kv.dedup;

import dengine.api.InvalidRequestException;
import dengine.api.TransactionResult;
import dengine.kv.command.WriteId;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Applies each write of a session at most once, and keeps the totals of a store's sessions.
///
/// Confined to the thread that applies entries.
public final class Deduplicator {

  private final RecentReads reads = new RecentReads();
  private long digest;
  private long bytes;

  /// Starts without sessions.
  public Deduplicator() {}

  /// A digest of all sessions; 0 if there are none.
  public long digest() {
    return digest;
  }

  /// The memory of all sessions.
  public long bytes() {
    return bytes;
  }

  /// Adds a session to the totals.
  public void add(DeduplicationCache session) {
    digest += session.digest();
    bytes += session.bytes();
  }

  /// Removes a session from the totals.
  public void remove(DeduplicationCache session) {
    digest -= session.digest();
    bytes -= session.bytes();
  }

  /// Makes retries of the transactions up to a revision return an [EvictedResult]. Any thread.
  public void forgetReads(long revision) {
    reads.forget(revision);
  }

  /// The error for an id that no session can accept; otherwise null.
  public static @Nullable InvalidRequestException check(WriteId id) {
    return id.acknowledged() <= DeduplicationCache.MAX_ACKNOWLEDGED
        ? null
        : new InvalidRequestException(
            "last acknowledged write number",
            id.acknowledged(),
            "0 to " + DeduplicationCache.MAX_ACKNOWLEDGED);
  }

  /// Runs a write, or returns its original result if it is a retry.
  ///
  /// @return also an [EvictedResult], and an exception if the number is out of range
  public Object applyOnce(DeduplicationCache session, WriteId id, Supplier<Object> write) {
    remove(session);
    session.acknowledge(id.acknowledged());
    Object result = resultOf(session, id.number(), write);
    add(session);
    return result;
  }

  private Object resultOf(DeduplicationCache session, long number, Supplier<Object> write) {
    if (!session.isExpected(number)) {
      return new InvalidRequestException(
          "write number",
          number,
          "the "
              + DeduplicationCache.MAX_UNACKNOWLEDGED
              + " numbers after the last acknowledged one");
    }
    Object cached = session.find(number);
    if (cached != null) {
      return cached instanceof EvictedResult evicted ? reads.recall(evicted) : cached;
    }
    Object result = write.get();
    if (result instanceof TransactionResult committed && DeduplicationCache.hasRead(committed)) {
      reads.remember(committed);
    }
    session.remember(number, result);
    return result;
  }
}
